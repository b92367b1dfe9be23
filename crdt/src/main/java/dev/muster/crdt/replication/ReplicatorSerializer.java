package dev.muster.crdt.replication;

import dev.muster.membership.wire.MalformedFrameException;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * The Pekko serializer for {@link Envelope}. A malformed frame is deserialized to a message that the replicator counts,
 * so it neither breaks the connection nor goes unnoticed.
 */
public final class ReplicatorSerializer extends SerializerWithStringManifest {
    private static final int IDENTIFIER = 1_297_302_004;
    private static final String MANIFEST = "e";

    @Override
    public int identifier() {
        return IDENTIFIER;
    }

    @Override
    public String manifest(Object message) {
        return MANIFEST;
    }

    @Override
    public byte[] toBinary(Object message) {
        if (message instanceof Envelope envelope) {
            return ReplicationCodec.encode(envelope);
        }
        throw new IllegalArgumentException(
                "message must be an Envelope, was " + message.getClass().getName());
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
        if (!MANIFEST.equals(manifest)) {
            return new ReplicatorActor.MalformedFrame("unknown manifest");
        }
        try {
            return ReplicationCodec.decode(bytes);
        } catch (MalformedFrameException malformed) {
            return new ReplicatorActor.MalformedFrame(String.valueOf(malformed.getMessage()));
        }
    }
}
