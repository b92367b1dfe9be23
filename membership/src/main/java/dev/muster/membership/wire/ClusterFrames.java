package dev.muster.membership.wire;

import java.nio.charset.StandardCharsets;

/** Frames that begin with the name of a cluster, so that nodes of another one are told apart by it. Immutable. */
@Pure
public final class ClusterFrames {
    private static final int MAX_VERSION = 255;
    private static final int MAX_NAME_BYTES = 255;

    private final String clusterName;

    /**
     * Frames for the nodes of one cluster.
     *
     * @param clusterName 1 to 255 bytes of UTF-8: nodes of another name do not hear these
     */
    public ClusterFrames(String clusterName) {
        int length = clusterName.getBytes(StandardCharsets.UTF_8).length;
        if (length < 1 || length > MAX_NAME_BYTES) {
            throw new IllegalArgumentException("clusterName must be 1 to 255 bytes, was " + length);
        }
        this.clusterName = clusterName;
    }

    /** Starts a frame of {@code version}, 1 to 255. */
    public FrameWriter newWriter(int version) {
        return new FrameWriter(version).writeString(clusterName);
    }

    /** Whether {@code bytes} begin as those of a node of this cluster; says nothing about the rest. */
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
     * Opens a frame behind the name.
     *
     * @throws MalformedFrameException if it is none, or of another cluster
     */
    public FrameReader newReader(byte[] bytes) {
        FrameReader frame = new FrameReader(bytes, MAX_VERSION);
        if (!frame.readString(MAX_NAME_BYTES).equals(clusterName)) {
            throw new MalformedFrameException("frame belongs to another cluster");
        }
        return frame;
    }
}
