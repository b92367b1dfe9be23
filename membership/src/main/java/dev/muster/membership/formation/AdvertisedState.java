package dev.muster.membership.formation;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * What a node is with regard to clusters. It spreads through the metadata of the failure detector's group, so that every
 * node of the group knows whom it could join.
 *
 * @param kind what it is
 * @param clusterId of which cluster, for {@link Kind#FORMING} and {@link Kind#MEMBER}; else 0
 * @param lease whether it may act, for {@link Kind#MEMBER}; else {@link LeaseStatus#UNKNOWN}
 */
public record AdvertisedState(Kind kind, long clusterId, LeaseStatus lease) {
    /** How many bytes a standing takes at least; the lease is one more where it is told. */
    public static final int MIN_BYTES = 1 + Long.BYTES;

    private static final byte LEASE_VALID = 1;
    private static final byte LEASE_NONE = 2;

    /** Whether a quorum of its cluster lets a member act. */
    public enum LeaseStatus {
        /** The member does not say, as in releases that did not; it counts as one that may act. */
        UNKNOWN,
        /** It may. */
        VALID,
        /** It may not: its side of a partition has no quorum, or it was not heard for a while. */
        NONE
    }

    /** The stages of a node's life in formation. */
    public enum Kind {
        /** Of no cluster, and started so recently that an earlier run of it may still be bound by a vote. */
        YOUNG(1),
        /** Of no cluster; forms one if it is the lowest contact point. */
        UNFORMED(2),
        /** Of no cluster, and no contact point of its own: votes and joins, never forms. */
        JOINER(3),
        /** Of a cluster that is not confirmed yet and may be dissolved. */
        FORMING(4),
        /** Of a confirmed cluster. */
        MEMBER(5),
        /** Was of a cluster and is no more: this run neither forms nor joins again. */
        OUT(6);

        private final int code;

        Kind(int code) {
            this.code = code;
        }

        /** Whether a standing of this kind names a cluster. */
        boolean hasCluster() {
            return this == FORMING || this == MEMBER;
        }
    }

    /** Checks that exactly the kinds that have a cluster name one, and that only members have a lease. */
    public AdvertisedState {
        if (kind.hasCluster() != (clusterId != 0)) {
            throw new IllegalArgumentException("clusterId must be nonzero for FORMING and MEMBER and 0 otherwise, was "
                    + clusterId + " for " + kind);
        }
        if (kind != Kind.MEMBER && lease != LeaseStatus.UNKNOWN) {
            throw new IllegalArgumentException(
                    "lease must be UNKNOWN unless the kind is MEMBER, was " + lease + " for " + kind);
        }
    }

    /** A standing without a cluster. */
    static AdvertisedState withoutCluster(Kind kind) {
        return new AdvertisedState(kind, 0, LeaseStatus.UNKNOWN);
    }

    /** Of the cluster {@code clusterId}, which is confirmed. */
    public static AdvertisedState member(long clusterId) {
        return member(clusterId, LeaseStatus.UNKNOWN);
    }

    /** The same, saying whether it may act. */
    static AdvertisedState member(long clusterId, LeaseStatus lease) {
        return new AdvertisedState(Kind.MEMBER, clusterId, lease);
    }

    /** Of the cluster {@code clusterId}, which is not confirmed. */
    static AdvertisedState forming(long clusterId) {
        return new AdvertisedState(Kind.FORMING, clusterId, LeaseStatus.UNKNOWN);
    }

    /** Whether this is a member of a confirmed cluster. */
    public boolean isMember() {
        return kind == Kind.MEMBER;
    }

    /** Whether this is a member of the confirmed cluster {@code otherClusterId}. */
    boolean isMemberOf(long otherClusterId) {
        return isMember() && clusterId == otherClusterId;
    }

    /** The kind, the cluster, and the lease if it is told. */
    public byte[] toBytes() {
        byte[] bytes = new byte[lease == LeaseStatus.UNKNOWN ? MIN_BYTES : MIN_BYTES + 1];
        ByteBuffer.wrap(bytes).put((byte) kind.code).putLong(clusterId);
        if (lease != LeaseStatus.UNKNOWN) {
            bytes[MIN_BYTES] = lease == LeaseStatus.VALID ? LEASE_VALID : LEASE_NONE;
        }
        return bytes;
    }

    /**
     * What {@link #toBytes} wrote; empty if these bytes are something else, as of a node that knows nothing of formation.
     * Bytes behind the tenth are of a later version and skipped.
     */
    public static Optional<AdvertisedState> parse(byte[] bytes) {
        if (bytes.length < MIN_BYTES) {
            return Optional.empty();
        }
        long clusterId = ByteBuffer.wrap(bytes).getLong(1);
        for (Kind kind : Kind.values()) {
            if (kind.code == bytes[0] && kind.hasCluster() == (clusterId != 0)) {
                return Optional.of(new AdvertisedState(
                        kind, clusterId, kind == Kind.MEMBER ? parseLease(bytes) : LeaseStatus.UNKNOWN));
            }
        }
        return Optional.empty();
    }

    private static LeaseStatus parseLease(byte[] bytes) {
        byte code = bytes.length > MIN_BYTES ? bytes[MIN_BYTES] : 0;
        return code == LEASE_VALID ? LeaseStatus.VALID : code == LEASE_NONE ? LeaseStatus.NONE : LeaseStatus.UNKNOWN;
    }
}
