package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.List;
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
 * @param storeId identifies the store of the node or, if it has none, of the other members of its cluster; 0 if there
 *     is none. A copy of a store has the id of the original
 * @param isRecorded whether the node has a store, and has found its cluster in that store's cluster record
 */
public record AdvertisedState(Kind kind, long clusterId, LeaseStatus lease, long storeId, boolean isRecorded) {
    private static final int VERSION = 1;

    /** The kinds and the lease statuses in the order of their wire codes, which start at 1. */
    private static final List<Kind> KINDS =
            List.of(Kind.YOUNG, Kind.UNFORMED, Kind.JOINER, Kind.FORMING, Kind.MEMBER, Kind.OUT);

    private static final List<LeaseStatus> LEASE_STATUSES =
            List.of(LeaseStatus.UNKNOWN, LeaseStatus.VALID, LeaseStatus.NONE);

    /** Whether a member holds a node lease from a quorum of its cluster. */
    public enum LeaseStatus {
        /** The node has not checked its lease yet. Such a member is assumed to hold one. */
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
        YOUNG,
        /** The node has no cluster, and tries to form one if it is the contact point with the lowest address. */
        UNFORMED,
        /**
         * The node has no cluster and is not one of its own contact points. It can vote and join, but never forms a
         * cluster.
         */
        JOINER,
        /** The node belongs to a cluster that is not confirmed yet and may still be dissolved. */
        FORMING,
        /** The node is a member of a confirmed cluster. */
        MEMBER,
        /** The node has left its cluster and never forms or joins one again. */
        OUT;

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
        this(kind, clusterId, lease, 0, false);
    }

    /** Returns a copy with the given store. */
    public AdvertisedState withStore(long nextStoreId, boolean isInRecord) {
        return new AdvertisedState(kind, clusterId, lease, nextStoreId, isInRecord);
    }

    static AdvertisedState withoutCluster(Kind kind) {
        return new AdvertisedState(kind, 0, LeaseStatus.UNKNOWN);
    }

    /** Returns the state of a member of a confirmed cluster that has not checked its lease yet. */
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

    public byte[] toBytes() {
        FrameWriter out = new FrameWriter(VERSION)
                .writeVarint(KINDS.indexOf(kind) + 1L)
                .writeFixed64(clusterId)
                .writeVarint(LEASE_STATUSES.indexOf(lease) + 1L)
                .writeFixed64(storeId)
                .writeVarint(isRecorded ? 1 : 0);
        Extensions.NONE.write(out);
        return out.toBytes();
    }

    /**
     * Decodes the result of {@link #toBytes}. Returns empty for anything else, such as the metadata of a node that does
     * not run formation.
     */
    public static Optional<AdvertisedState> parse(byte[] bytes) {
        if (bytes.length == 0) {
            return Optional.empty();
        }
        try {
            FrameReader in = FrameReader.ofVersion(bytes, VERSION);
            AdvertisedState state = new AdvertisedState(
                    in.readOneOf(KINDS),
                    in.readFixed64(),
                    in.readOneOf(LEASE_STATUSES),
                    in.readFixed64(),
                    in.readVarintAtMost(1) == 1);
            Extensions.read(in, 0);
            in.expectEnd();
            return Optional.of(state);
        } catch (MalformedFrameException | IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    /** Returns the peers that advertise that they have no lease. */
    public static Set<NodeId> findLeaseless(Map<NodeId, AdvertisedState> peers) {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().lease() == LeaseStatus.NONE)
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }
}
