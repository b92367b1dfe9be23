package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.Arrays;
import java.util.List;

/**
 * The state of one member as seen by a node. The member table stores these values, and gossip carries them as updates.
 *
 * <p>The states of one member form a join semilattice: {@link #merge} is commutative, associative and idempotent, so
 * nodes that receive the same updates in any order converge.
 *
 * @param node the member that this state describes
 * @param startTimeMillis the member's start time on its own wall clock, 0 or more; for display only, because wall
 *     clocks can jump
 * @param incarnation the number that the member raises to refute a suspicion, 0 or more
 * @param status the liveness status
 * @param isLeaving whether the member has announced, at this incarnation, that it is leaving
 * @param suspectingNodes the nodes whose probes of the member failed; empty unless it is suspect or unreachable
 * @param metadata the data that the member publishes about itself
 */
public record MemberState(
        NodeId node,
        long startTimeMillis,
        long incarnation,
        Status status,
        boolean isLeaving,
        SuspectingNodes suspectingNodes,
        Metadata metadata) {
    public MemberState {
        if (startTimeMillis < 0) {
            throw new IllegalArgumentException("startTimeMillis must be at least 0, was " + startTimeMillis);
        }
        if (incarnation < 0) {
            throw new IllegalArgumentException("incarnation must be at least 0, was " + incarnation);
        }
        if (suspectingNodes.size() > 0 && status != Status.SUSPECT && status != Status.UNREACHABLE) {
            throw new IllegalArgumentException(
                    "suspectingNodes must be empty when the status is " + status + ", was " + suspectingNodes);
        }
    }

    /** Returns the initial state of a node: alive at incarnation 0, without metadata. */
    public static MemberState alive(NodeId node, long startTimeMillis) {
        return new MemberState(node, startTimeMillis, 0, Status.ALIVE, false, SuspectingNodes.NONE, Metadata.EMPTY);
    }

    /** Returns a copy that is alive at the given incarnation. */
    public MemberState aliveAt(long newIncarnation) {
        return new MemberState(
                node, startTimeMillis, newIncarnation, Status.ALIVE, isLeaving, SuspectingNodes.NONE, metadata);
    }

    /** Returns a copy that is suspected by the given nodes, at the same incarnation. */
    public MemberState suspectedBy(SuspectingNodes suspecters) {
        return new MemberState(node, startTimeMillis, incarnation, Status.SUSPECT, isLeaving, suspecters, metadata);
    }

    /** Returns a copy that is unreachable, at the same incarnation. */
    public MemberState asUnreachable() {
        return new MemberState(
                node, startTimeMillis, incarnation, Status.UNREACHABLE, isLeaving, suspectingNodes, metadata);
    }

    /** Returns a copy with the given status, which should be LEFT or REMOVED. */
    public MemberState withFinalStatus(Status finalStatus) {
        return new MemberState(
                node, startTimeMillis, incarnation, finalStatus, isLeaving, SuspectingNodes.NONE, metadata);
    }

    boolean isSuspectOrUnreachable() {
        return status == Status.SUSPECT || status == Status.UNREACHABLE;
    }

    /**
     * Returns whether the incarnation and metadata version are low enough for a real node to reach. Higher values are
     * corrupt or forged.
     */
    boolean isPlausible() {
        return incarnation <= Swim.MAX_INCARNATION && metadata.version() <= Swim.MAX_INCARNATION;
    }

    /** Returns a copy with the leaving flag set. */
    public MemberState asLeaving() {
        return new MemberState(node, startTimeMillis, incarnation, status, true, suspectingNodes, metadata);
    }

    /** Returns a copy with the given metadata. */
    public MemberState withMetadata(Metadata newMetadata) {
        return new MemberState(node, startTimeMillis, incarnation, status, isLeaving, suspectingNodes, newMetadata);
    }

    /**
     * Merges two states of the same member.
     *
     * <p>A final status wins over any other. Otherwise, the higher incarnation wins, and at equal incarnations
     * UNREACHABLE wins over SUSPECT, which wins over ALIVE. If incarnation and status are equal, the sets of suspecting
     * nodes are combined. This follows SWIM section 4.2, except that UNREACHABLE is not final and missed probes alone
     * never lead to a final status.
     *
     * @throws IllegalArgumentException if {@code other} describes a different node
     */
    public MemberState merge(MemberState other) {
        if (!node.equals(other.node)) {
            throw new IllegalArgumentException("other must be a state of " + node + ", was a state of " + other.node);
        }
        MemberState winner = other.overrides(this) ? other : this;
        return new MemberState(
                node,
                Math.max(startTimeMillis, other.startTimeMillis),
                Math.max(incarnation, other.incarnation),
                winner.status,
                mergeLeavingFlag(other),
                hasSameIncarnationAndStatus(other)
                        ? suspectingNodes.union(other.suspectingNodes)
                        : winner.suspectingNodes,
                metadata.compareTo(other.metadata) >= 0 ? metadata : other.metadata);
    }

    /**
     * Returns whether this state takes precedence over {@code current}. States of equal rank do not override each
     * other.
     */
    public boolean overrides(MemberState current) {
        if (status.isFinal() || current.status.isFinal()) {
            return status.compareTo(current.status) > 0;
        }
        if (incarnation != current.incarnation) {
            return incarnation > current.incarnation;
        }
        return status.compareTo(current.status) > 0;
    }

    /** The flag of the higher incarnation wins, so that a node can refute a false claim that it is leaving. */
    private boolean mergeLeavingFlag(MemberState other) {
        if (incarnation == other.incarnation) {
            return isLeaving || other.isLeaving;
        }
        return incarnation > other.incarnation ? isLeaving : other.isLeaving;
    }

    private boolean hasSameIncarnationAndStatus(MemberState other) {
        return incarnation == other.incarnation && status == other.status;
    }

    /**
     * An immutable set of the uids of nodes whose own probe of a suspect failed. Only the {@link #MAX_SIZE} smallest
     * uids are kept. Truncating by value rather than by arrival order keeps the union commutative, associative and
     * idempotent.
     */
    public static final class SuspectingNodes {
        /**
         * Allows for the first suspecting node plus the confirmations that can shorten a suspicion (Lifeguard's K = 3).
         */
        public static final int MAX_SIZE = 4;

        /** The empty set. */
        public static final SuspectingNodes NONE = new SuspectingNodes(new long[0]);

        private final long[] uids;

        private SuspectingNodes(long[] uids) {
            this.uids = uids;
        }

        /** Returns the set of the {@link #MAX_SIZE} smallest distinct values in {@code uids}. */
        public static SuspectingNodes of(long... uids) {
            return uids.length == 0
                    ? NONE
                    : new SuspectingNodes(Arrays.stream(uids)
                            .sorted()
                            .distinct()
                            .limit(MAX_SIZE)
                            .toArray());
        }

        /** Returns the union of both sets, truncated to the {@link #MAX_SIZE} smallest uids. */
        public SuspectingNodes union(SuspectingNodes other) {
            if (other.uids.length == 0 || Arrays.equals(uids, other.uids)) {
                return this;
            }
            long[] combined = Arrays.copyOf(uids, uids.length + other.uids.length);
            System.arraycopy(other.uids, 0, combined, uids.length, other.uids.length);
            return of(combined);
        }

        /** Returns the number of suspecting nodes, from 0 to {@link #MAX_SIZE}. */
        public int size() {
            return uids.length;
        }

        public boolean contains(long uid) {
            return Arrays.binarySearch(uids, uid) >= 0;
        }

        /** Returns the uids in ascending order. */
        public List<Long> uids() {
            return Arrays.stream(uids).boxed().toList();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof SuspectingNodes suspectingNodes && Arrays.equals(uids, suspectingNodes.uids);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(uids);
        }

        @Override
        public String toString() {
            return Arrays.toString(uids);
        }
    }

    /**
     * Immutable, opaque data that a node publishes about itself. It is versioned separately from the incarnation, so
     * that changing it does not refute a suspicion.
     */
    public static final class Metadata implements Comparable<Metadata> {
        /** The maximum size of the content. */
        public static final int MAX_BYTES = 512;

        /** The initial metadata: version 0 with no content. */
        public static final Metadata EMPTY = new Metadata(0, new byte[0]);

        private final long version;
        private final byte[] bytes;

        /**
         * Creates metadata from a non-negative version and a copy of {@code bytes}, which may be at most
         * {@link #MAX_BYTES} long.
         */
        public Metadata(long version, byte[] bytes) {
            if (version < 0) {
                throw new IllegalArgumentException("version must be at least 0, was " + version);
            }
            if (bytes.length > MAX_BYTES) {
                throw new IllegalArgumentException("metadata must be at most 512 bytes, was " + bytes.length);
            }
            this.version = version;
            this.bytes = bytes.clone();
        }

        /** Returns the version, which the owning node increments with each change. */
        public long version() {
            return version;
        }

        /** Returns the same content with a version one higher than that of {@code other}. */
        Metadata withVersionAfter(Metadata other) {
            return new Metadata(other.version + 1, bytes);
        }

        /** Returns a copy of the content. */
        public byte[] bytes() {
            return bytes.clone();
        }

        /** Returns the size of the content in bytes. */
        public int size() {
            return bytes.length;
        }

        /**
         * Orders by version and then by content, so that all nodes pick the same winner if two contents have the same
         * version.
         */
        @Override
        public int compareTo(Metadata other) {
            int byVersion = Long.compare(version, other.version);
            return byVersion != 0 ? byVersion : Arrays.compareUnsigned(bytes, other.bytes);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Metadata metadata && compareTo(metadata) == 0;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(version) * 31 + Arrays.hashCode(bytes);
        }

        @Override
        public String toString() {
            return "Metadata[version=" + version + ", " + bytes.length + " bytes]";
        }
    }
}
