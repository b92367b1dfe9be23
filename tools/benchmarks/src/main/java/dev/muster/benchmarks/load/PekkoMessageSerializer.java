package dev.muster.benchmarks.load;

import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * A minimal custom serializer for {@link PekkoMessage}, which is the best case for Pekko. It writes fixed-length
 * numbers, followed by the entity id or the reply address.
 */
public final class PekkoMessageSerializer extends SerializerWithStringManifest {
    private static final int IDENTIFIER = 8_723_401;
    private static final String ADD = "A";
    private static final String NOTE = "N";
    private static final String ASK = "Q";
    private static final String LOCATE = "L";
    private static final String SINCE = "S";
    private static final String TOUCH = "T";
    private static final String TYPED_REQUEST = "R";
    private static final String SHARD_ENVELOPE = "E";

    private final ActorRefResolver resolver;

    /** Creates the serializer. Pekko calls this constructor by reflection. */
    public PekkoMessageSerializer(ExtendedActorSystem system) {
        resolver = ActorRefResolver.get(Adapter.toTyped(system));
    }

    @Override
    public int identifier() {
        return IDENTIFIER;
    }

    @Override
    public String manifest(Object message) {
        if (message instanceof PekkoMessage.Add) {
            return ADD;
        } else if (message instanceof PekkoMessage.Ask) {
            return ASK;
        } else if (message instanceof PekkoMessage.ShardEnvelope) {
            return SHARD_ENVELOPE;
        } else if (message instanceof PekkoMessage.TypedRequest) {
            return TYPED_REQUEST;
        } else if (message instanceof PekkoMessage.Note) {
            return NOTE;
        } else if (message instanceof PekkoMessage.Touch) {
            return TOUCH;
        } else if (message instanceof PekkoMessage.Locate) {
            return LOCATE;
        } else if (message instanceof PekkoMessage.Since) {
            return SINCE;
        }
        throw new AssertionError("unhandled " + message);
    }

    @Override
    public byte[] toBinary(Object message) {
        if (message instanceof PekkoMessage.Add add) {
            return encodeLongs(add.sender(), add.sequence());
        } else if (message instanceof PekkoMessage.Ask ask) {
            return encodeLongs(ask.sender(), ask.sequence());
        } else if (message instanceof PekkoMessage.Note note) {
            return encodeLongs(note.sender(), note.sequence(), note.sentNanos());
        } else if (message instanceof PekkoMessage.ShardEnvelope envelope) {
            return encodeWrapped(envelope.pekkoMessage(), envelope.id());
        } else if (message instanceof PekkoMessage.TypedRequest typedRequest) {
            return encodeWrapped(typedRequest.request(), resolver.toSerializationFormat(typedRequest.replyTo()));
        }
        return new byte[0];
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        return switch (manifest) {
            case SHARD_ENVELOPE -> new PekkoMessage.ShardEnvelope(decodeTrailingText(bytes), decodeInnerMessage(bytes));
            case TYPED_REQUEST ->
                new PekkoMessage.TypedRequest(
                        decodeInnerMessage(bytes), resolver.resolveActorRef(decodeTrailingText(bytes)));
            default -> decodeUnwrapped(ByteBuffer.wrap(bytes), manifest);
        };
    }

    private static PekkoMessage decodeUnwrapped(ByteBuffer numbers, String manifest) throws NotSerializableException {
        return switch (manifest) {
            case ADD -> new PekkoMessage.Add(numbers.getLong(), numbers.getLong());
            case ASK -> new PekkoMessage.Ask(numbers.getLong(), numbers.getLong());
            case NOTE -> new PekkoMessage.Note(numbers.getLong(), numbers.getLong(), numbers.getLong());
            case LOCATE -> new PekkoMessage.Locate();
            case SINCE -> new PekkoMessage.Since();
            case TOUCH -> new PekkoMessage.Touch();
            default -> throw new NotSerializableException("Unknown message manifest [" + manifest + "]");
        };
    }

    /**
     * The layout is one byte for the inner message's manifest, one byte for its length, the inner message, and the text
     * in UTF-8.
     */
    private byte[] encodeWrapped(PekkoMessage message, String text) {
        byte[] inner = toBinary(message);
        byte[] tail = text.getBytes(StandardCharsets.UTF_8);
        byte[] bytes = new byte[2 + inner.length + tail.length];
        bytes[0] = (byte) manifest(message).charAt(0);
        bytes[1] = (byte) inner.length;
        System.arraycopy(inner, 0, bytes, 2, inner.length);
        System.arraycopy(tail, 0, bytes, 2 + inner.length, tail.length);
        return bytes;
    }

    private static PekkoMessage decodeInnerMessage(byte[] bytes) throws NotSerializableException {
        return decodeUnwrapped(ByteBuffer.wrap(bytes, 2, bytes[1]), String.valueOf((char) bytes[0]));
    }

    private static String decodeTrailingText(byte[] bytes) {
        return new String(bytes, 2 + bytes[1], bytes.length - 2 - bytes[1], StandardCharsets.UTF_8);
    }

    private static byte[] encodeLongs(long... numbers) {
        ByteBuffer buffer = ByteBuffer.allocate(Long.BYTES * numbers.length);
        for (long number : numbers) {
            buffer.putLong(number);
        }
        return buffer.array();
    }
}
