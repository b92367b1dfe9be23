package dev.muster.membership.wire;

import java.nio.charset.StandardCharsets;

/**
 * Creates and opens frames that start with a version, the cluster name and the {@link Extensions}. Immutable.
 *
 * <p>Releases up to bd94942b2 accept any version. They take the empty extensions for a sender without a host, and so drop
 * the frame.
 */
@Pure
public final class ClusterFrames {
    private static final int VERSION = 2;
    private static final int MAX_VERSION = 255;
    private static final int MAX_NAME_BYTES = 255;

    private final String clusterName;

    /**
     * Creates an instance for one cluster.
     *
     * @param clusterName the cluster name, 1 to 255 bytes in UTF-8
     */
    public ClusterFrames(String clusterName) {
        int length = clusterName.getBytes(StandardCharsets.UTF_8).length;
        if (length < 1 || length > MAX_NAME_BYTES) {
            throw new IllegalArgumentException("clusterName must be 1 to 255 bytes, was " + length);
        }
        this.clusterName = clusterName;
    }

    /** Returns a writer with the header already written. */
    public FrameWriter newWriter() {
        FrameWriter frame = new FrameWriter(VERSION).writeString(clusterName);
        Extensions.NONE.write(frame);
        return frame;
    }

    /** Returns whether the frame starts with this cluster's name. The rest of the frame is not validated. */
    public boolean isFromSameCluster(byte[] bytes) {
        try {
            return new FrameReader(bytes, MAX_VERSION)
                    .readString(MAX_NAME_BYTES)
                    .equals(clusterName);
        } catch (MalformedFrameException malformed) {
            return false;
        }
    }

    /**
     * Returns a reader that is positioned after the header.
     *
     * @throws MalformedFrameException if the header is invalid, names another cluster or requires an extension
     */
    public FrameReader newReader(byte[] bytes) {
        FrameReader frame = FrameReader.ofVersion(bytes, VERSION);
        if (!frame.readString(MAX_NAME_BYTES).equals(clusterName)) {
            throw new MalformedFrameException("frame belongs to another cluster");
        }
        Extensions.read(frame, 0);
        return frame;
    }
}
