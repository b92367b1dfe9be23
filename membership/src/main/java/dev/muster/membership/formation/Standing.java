package dev.muster.membership.formation;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * What a node is with regard to clusters. It spreads through the metadata of the failure detector's group, so that every
 * node of the group knows whom it could join.
 *
 * @param kind what it is
 * @param clusterId of which cluster, for {@link Kind#FORMING} and {@link Kind#MEMBER}; else 0
 * @param lease whether it may act, for {@link Kind#MEMBER}; else {@link Lease#UNTOLD}
 */
public record Standing(Kind kind, long clusterId, Lease lease) {
    /** How many bytes a standing takes at least; the lease is one more where it is told. */
    public static final int BYTES = 1 + Long.BYTES;

    private static final byte LEASE_VALID = 1;
    private static final byte LEASE_NONE = 2;

    /** Whether a quorum of its cluster lets a member act. */
    public enum Lease {
        /** The member does not say, as in releases that did not; it counts as one that may act. */
        UNTOLD,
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
    public Standing {
        if (kind.hasCluster() != (clusterId != 0)) {
            throw new IllegalArgumentException(
                    "clusterId must be 0 unless forming or a member, and else not 0, was " + clusterId + " of " + kind);
        }
        if (kind != Kind.MEMBER && lease != Lease.UNTOLD) {
            throw new IllegalArgumentException("lease must be UNTOLD unless a member, was " + lease + " of " + kind);
        }
    }

    /** A standing without a cluster. */
    static Standing of(Kind kind) {
        return new Standing(kind, 0, Lease.UNTOLD);
    }

    /** Of the cluster {@code clusterId}, which is confirmed. */
    public static Standing member(long clusterId) {
        return member(clusterId, Lease.UNTOLD);
    }

    /** The same, saying whether it may act. */
    static Standing member(long clusterId, Lease lease) {
        return new Standing(Kind.MEMBER, clusterId, lease);
    }

    /** Of the cluster {@code clusterId}, which is not confirmed. */
    static Standing forming(long clusterId) {
        return new Standing(Kind.FORMING, clusterId, Lease.UNTOLD);
    }

    /** Whether this is a member of a confirmed cluster. */
    public boolean isMember() {
        return kind == Kind.MEMBER;
    }

    /** Whether this is a member of the confirmed cluster {@code cluster}. */
    boolean isMemberOf(long cluster) {
        return isMember() && clusterId == cluster;
    }

    /** The kind, the cluster, and the lease if it is told. */
    public byte[] toBytes() {
        byte[] bytes = new byte[lease == Lease.UNTOLD ? BYTES : BYTES + 1];
        ByteBuffer.wrap(bytes).put((byte) kind.code).putLong(clusterId);
        if (lease != Lease.UNTOLD) {
            bytes[BYTES] = lease == Lease.VALID ? LEASE_VALID : LEASE_NONE;
        }
        return bytes;
    }

    /**
     * What {@link #toBytes} wrote; empty if these bytes are something else, as of a node that knows nothing of formation.
     * Bytes behind the tenth are of a later version and skipped.
     */
    public static Optional<Standing> parse(byte[] bytes) {
        if (bytes.length < BYTES) {
            return Optional.empty();
        }
        long clusterId = ByteBuffer.wrap(bytes).getLong(1);
        for (Kind kind : Kind.values()) {
            if (kind.code == bytes[0] && kind.hasCluster() == (clusterId != 0)) {
                return Optional.of(new Standing(kind, clusterId, kind == Kind.MEMBER ? lease(bytes) : Lease.UNTOLD));
            }
        }
        return Optional.empty();
    }

    private static Lease lease(byte[] bytes) {
        byte told = bytes.length > BYTES ? bytes[BYTES] : 0;
        return told == LEASE_VALID ? Lease.VALID : told == LEASE_NONE ? Lease.NONE : Lease.UNTOLD;
    }
}
