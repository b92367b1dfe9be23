package dev.muster.membership.wire;

import java.nio.charset.StandardCharsets;

/**
 * Creates and opens frames that start with the cluster name, so that frames from other clusters can be rejected.
 * Immutable.
 */
@Pure
public final class ClusterFrames {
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

    /** Returns a writer for a frame of {@code version} (1 to 255), with the cluster name already written. */
    public FrameWriter newWriter(int version) {
        return new FrameWriter(version).writeString(clusterName);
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
     * Returns a reader that is positioned after the cluster name.
     *
     * @throws MalformedFrameException if the header is invalid or names another cluster
     */
    public FrameReader newReader(byte[] bytes) {
        FrameReader frame = new FrameReader(bytes, MAX_VERSION);
        if (!frame.readString(MAX_NAME_BYTES).equals(clusterName)) {
            throw new MalformedFrameException("frame belongs to another cluster");
        }
        return frame;
    }
}
