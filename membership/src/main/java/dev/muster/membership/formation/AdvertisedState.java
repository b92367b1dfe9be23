package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The formation state that a node advertises to its peers. It is gossiped as SWIM metadata, so every node can see which
 * clusters exist and through which nodes it can join them.
 *
 * @param kind how far the node has progressed toward membership
 * @param clusterId the node's cluster for {@link Kind#FORMING} and {@link Kind#MEMBER}, and 0 otherwise
 * @param lease the status of the node lease for {@link Kind#MEMBER}, and {@link LeaseStatus#UNKNOWN} otherwise
 * @param checksAddresses whether the node takes part in the {@link AdmissionCheck}, which earlier releases do not
 * @param storeId identifies the store of the node or, if it has none, of the other members of its cluster; 0 if there
 *     is none, and in earlier releases. A copy of a store has the id of the original
 * @param isRecorded whether the node has a store, and has found its cluster in that store's cluster record
 */
public record AdvertisedState(
        Kind kind, long clusterId, LeaseStatus lease, boolean checksAddresses, long storeId, boolean isRecorded) {
    /** The encoded size without the optional bytes. */
    public static final int MIN_BYTES = 1 + Long.BYTES;

    private static final int STORE_OFFSET = MIN_BYTES + 2;
    private static final int MAX_BYTES = STORE_OFFSET + Long.BYTES + 1;
    private static final byte LEASE_VALID = 1;
    private static final byte LEASE_NONE = 2;

    /** Whether a member holds a node lease from a quorum of its cluster. */
    public enum LeaseStatus {
        /** The node does not report its lease, as in earlier Muster versions. Such a member is assumed to hold one. */
        UNKNOWN,
        /** The member holds a valid lease. */
        VALID,
        /**
         * The member holds no lease, because its side of a partition has no quorum or its renewals have not arrived for
         * a while.
         */
        NONE
    }

    /** How far a node has progressed toward membership. */
    public enum Kind {
        /**
         * The node has no cluster and started so recently that a vote cast at its address before a restart may still
         * matter.
         */
        YOUNG(1),
        /** The node has no cluster, and tries to form one if it is the contact point with the lowest address. */
        UNFORMED(2),
        /**
         * The node has no cluster and is not one of its own contact points. It can vote and join, but never forms a
         * cluster.
         */
        JOINER(3),
        /** The node belongs to a cluster that is not confirmed yet and may still be dissolved. */
        FORMING(4),
        /** The node is a member of a confirmed cluster. */
        MEMBER(5),
        /** The node has left its cluster and never forms or joins one again. */
        OUT(6);

        private final int code;

        Kind(int code) {
            this.code = code;
        }

        /** Returns whether a state of this kind carries a cluster id. */
        boolean hasCluster() {
            return this == FORMING || this == MEMBER;
        }
    }

    /**
     * Checks that a cluster id is present exactly for the kinds that have one, and that only members report a lease.
     */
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

    AdvertisedState(Kind kind, long clusterId, LeaseStatus lease) {
        this(kind, clusterId, lease, false, 0, false);
    }

    AdvertisedState withChecksAddresses(boolean isChecking) {
        return new AdvertisedState(kind, clusterId, lease, isChecking, storeId, isRecorded);
    }

    /** Returns a copy with the given store. */
    public AdvertisedState withStore(long nextStoreId, boolean isInRecord) {
        return new AdvertisedState(kind, clusterId, lease, checksAddresses, nextStoreId, isInRecord);
    }

    static AdvertisedState withoutCluster(Kind kind) {
        return new AdvertisedState(kind, 0, LeaseStatus.UNKNOWN);
    }

    /** Returns the state of a member of a confirmed cluster that does not report its lease. */
    public static AdvertisedState member(long clusterId) {
        return member(clusterId, LeaseStatus.UNKNOWN);
    }

    static AdvertisedState member(long clusterId, LeaseStatus lease) {
        return new AdvertisedState(Kind.MEMBER, clusterId, lease);
    }

    /** Returns the state of a node in an unconfirmed cluster. */
    static AdvertisedState forming(long clusterId) {
        return new AdvertisedState(Kind.FORMING, clusterId, LeaseStatus.UNKNOWN);
    }

    /** Returns whether the node is a member of a confirmed cluster. */
    public boolean isMember() {
        return kind == Kind.MEMBER;
    }

    /** Returns whether the node is a member of the confirmed cluster with the given id. */
    boolean isMemberOf(long otherClusterId) {
        return isMember() && clusterId == otherClusterId;
    }

    /**
     * Encodes this state as one byte for the kind, eight for the cluster id, one for the lease status, one for
     * {@link #checksAddresses}, eight for the store id and one for {@link #isRecorded}. Trailing fields that are 0 are
     * omitted.
     */
    public byte[] toBytes() {
        int optionalBytes = checksAddresses ? 2 : lease == LeaseStatus.UNKNOWN ? 0 : 1;
        byte[] bytes = new byte[storeId != 0 ? MAX_BYTES : MIN_BYTES + optionalBytes];
        ByteBuffer.wrap(bytes).put((byte) kind.code).putLong(clusterId);
        if (lease != LeaseStatus.UNKNOWN) {
            bytes[MIN_BYTES] = lease == LeaseStatus.VALID ? LEASE_VALID : LEASE_NONE;
        }
        if (checksAddresses) {
            bytes[MIN_BYTES + 1] = 1;
        }
        if (storeId != 0) {
            ByteBuffer.wrap(bytes).position(STORE_OFFSET).putLong(storeId).put((byte) (isRecorded ? 1 : 0));
        }
        return bytes;
    }

    /**
     * Decodes the result of {@link #toBytes}. Returns empty for anything else, such as the metadata of a node that does
     * not run formation. Any further bytes belong to a later version and are skipped.
     */
    public static Optional<AdvertisedState> parse(byte[] bytes) {
        if (bytes.length < MIN_BYTES) {
            return Optional.empty();
        }
        long clusterId = ByteBuffer.wrap(bytes).getLong(1);
        boolean hasStore = bytes.length >= MAX_BYTES;
        for (Kind kind : Kind.values()) {
            if (kind.code == bytes[0] && kind.hasCluster() == (clusterId != 0)) {
                return Optional.of(new AdvertisedState(
                        kind,
                        clusterId,
                        kind == Kind.MEMBER ? parseLease(bytes) : LeaseStatus.UNKNOWN,
                        bytes.length > MIN_BYTES + 1 && bytes[MIN_BYTES + 1] == 1,
                        hasStore ? ByteBuffer.wrap(bytes).getLong(STORE_OFFSET) : 0,
                        hasStore && bytes[MAX_BYTES - 1] == 1));
            }
        }
        return Optional.empty();
    }

    private static LeaseStatus parseLease(byte[] bytes) {
        byte code = bytes.length > MIN_BYTES ? bytes[MIN_BYTES] : 0;
        return code == LEASE_VALID ? LeaseStatus.VALID : code == LEASE_NONE ? LeaseStatus.NONE : LeaseStatus.UNKNOWN;
    }

    /** Returns the peers that advertise that they have no lease. */
    public static Set<NodeId> findLeaseless(Map<NodeId, AdvertisedState> peers) {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().lease() == LeaseStatus.NONE)
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }
}
