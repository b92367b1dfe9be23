package dev.muster.entities.foundation.request;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.MessageLimit;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.UnserializableMessage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The serializable outcome of a request: the encoded value on success, and otherwise a failure status with a message.
 *
 * @param extensions the details that the status leaves open; {@link FailureCodec} interprets those of failures
 */
public record EncodedReply(ReplyStatus status, String text, Cbor value, Extensions extensions) implements Envelope {
    static final int MAX_TEXT_LENGTH = 2000;

    // The tags of the extensions.
    static final int POSITION_RESERVED = 1;
    static final int MAY_HAVE_RUN = 2;
    static final int ALREADY_HANDLED = 3;
    static final int CHALLENGE = 4;
    static final int REFUSAL = 5;
    static final int OVERTAKEN = 6;
    static final int EXPLAINS_TIMEOUT = 7;
    static final int LAST_TAG = EXPLAINS_TIMEOUT;

    public EncodedReply {
        text = Unicode.truncate(text, MAX_TEXT_LENGTH);
    }

    /** Creates a reply without extensions. */
    public EncodedReply(ReplyStatus status, String text, Cbor value) {
        this(status, text, value, Extensions.NONE);
    }

    public static EncodedReply success(Cbor value) {
        return new EncodedReply(ReplyStatus.SUCCESS, "", value);
    }

    public static EncodedReply failure(ReplyStatus status, String text) {
        return new EncodedReply(status, text, Cbor.EMPTY);
    }

    /**
     * Encodes the reply to a request. Returns a failure if the value cannot be encoded, or exceeds the message size
     * limit of this node or the receiver.
     */
    public static EncodedReply encode(
            ProtocolRegistry protocols,
            TypeProtocol protocol,
            Class<?> request,
            @Nullable Object value,
            Supplier<MessageLimit> receiverLimit) {
        try {
            Cbor encoded = protocol.encodeReply(request, value);
            if (!MessageLimit.fitsEveryNode(encoded)) {
                String description = "the reply to " + WireNames.displayName(request);
                protocols.messageLimit().requireFits(description, encoded);
                receiverLimit.get().requireFits(description, encoded);
            }
            return success(encoded);
        } catch (UnserializableMessage unserializable) {
            return failure(ReplyStatus.UNSERIALIZABLE, String.valueOf(unserializable.getMessage()));
        }
    }
}
