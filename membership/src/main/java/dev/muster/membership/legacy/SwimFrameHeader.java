package dev.muster.membership.legacy;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Pure;
import java.util.Optional;

/**
 * The start of a SWIM frame of a release up to bd94942b2: the version 1, a hash of the cluster name, and the sender.
 * Such a frame is dropped, but without a store it can be the only sign that a cluster of that release is running.
 */
@Pure
public final class SwimFrameHeader {
    private static final int VERSION = 1;

    private SwimFrameHeader() {}

    /** Returns the sender if the frame is of such a release. It does not check the cluster. */
    public static Optional<NodeId> findSender(byte[] frame) {
        if (frame.length == 0 || frame[0] != VERSION) {
            return Optional.empty();
        }
        try {
            FrameReader reader = new FrameReader(frame, VERSION);
            reader.readFixed64();
            return Optional.of(reader.readNode());
        } catch (MalformedFrameException malformed) {
            return Optional.empty();
        }
    }
}
