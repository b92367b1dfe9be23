package dev.muster.membership.wire;

import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * The Pekko serializer for {@link ControlFrame}, registered in this module's {@code reference.conf}. It passes the
 * bytes through unchanged, because each frame contains its own format version.
 *
 * <p>Input that is empty, oversized or has an unknown manifest does not cause an exception. It is deserialized to a
 * placeholder with the drop reason, so the connection stays open and the receiver can count the drop.
 */
public final class ControlFrameSerializer extends SerializerWithStringManifest {
    static final int IDENTIFIER = 1_772_001;
    static final String MANIFEST = "f";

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
        if (message instanceof ControlFrame frame && frame.dropReason().isEmpty()) {
            return frame.bytes();
        }
        throw new IllegalArgumentException("message must be a ControlFrame that was not dropped, was " + message);
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
        if (!manifest.equals(MANIFEST)) {
            return ControlFrame.dropped(FrameDropReason.UNKNOWN_KIND);
        } else if (bytes.length > ControlFrame.MAX_BYTES) {
            return ControlFrame.dropped(FrameDropReason.OVERSIZED);
        } else if (bytes.length == 0) {
            return ControlFrame.dropped(FrameDropReason.MALFORMED);
        }
        return ControlFrame.of(bytes);
    }
}
