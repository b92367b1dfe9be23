package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import java.util.Arrays;
import java.util.List;

/**
 * What is believed of one node: what a table holds and what gossip carries.
 *
 * <p>Facts about one node form a join semilattice: {@link #merge} is commutative, associative and idempotent, so nodes
 * that have heard the same facts in any order believe the same.
 *
 * @param node whom it is about
 * @param startTimeMillis when that run started, by its own wall clock, 0 or more: for people, and decides nothing, as wall clocks jump
 * @param incarnation raised by the node itself to refute, 0 or more
 * @param status what is believed
 * @param isLeaving whether the node says at this incarnation that it is leaving
 * @param suspectingNodes who has seen it miss a probe; none unless it is suspect or unreachable
 * @param metadata what it says of itself
 */
public record MemberState(
        NodeId node,
        long startTimeMillis,
        long incarnation,
        Status status,
        boolean isLeaving,
        SuspectingNodes suspectingNodes,
        Metadata metadata) {
    /** Checks the numbers, and that only a suspect or unreachable node has suspecting nodes. */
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

    /** A node that has just started. */
    public static MemberState alive(NodeId node, long startTimeMillis) {
        return new MemberState(node, startTimeMillis, 0, Status.ALIVE, false, SuspectingNodes.NONE, Metadata.EMPTY);
    }

    /** The same node, believed to be alive at {@code newIncarnation}. */
    public MemberState aliveAt(long newIncarnation) {
        return new MemberState(
                node, startTimeMillis, newIncarnation, Status.ALIVE, isLeaving, SuspectingNodes.NONE, metadata);
    }

    /** The same incarnation, accused by {@code suspecters}. */
    public MemberState suspectedBy(SuspectingNodes suspecters) {
        return new MemberState(node, startTimeMillis, incarnation, Status.SUSPECT, isLeaving, suspecters, metadata);
    }

    /** The same incarnation, which did not refute. */
    public MemberState asUnreachable() {
        return new MemberState(
                node, startTimeMillis, incarnation, Status.UNREACHABLE, isLeaving, suspectingNodes, metadata);
    }

    /** The same node, gone for ever. */
    public MemberState withFinalStatus(Status finalStatus) {
        return new MemberState(
                node, startTimeMillis, incarnation, finalStatus, isLeaving, SuspectingNodes.NONE, metadata);
    }

    /** Whether the node is suspect or unreachable. */
    boolean isSuspectOrUnreachable() {
        return status == Status.SUSPECT || status == Status.UNREACHABLE;
    }

    /** Whether a node can reach these numbers in its life; higher ones were made up. */
    boolean isPlausible() {
        return incarnation <= Swim.MAX_INCARNATION && metadata.version() <= Swim.MAX_INCARNATION;
    }

    /** The same node, on its way out. */
    public MemberState asLeaving() {
        return new MemberState(node, startTimeMillis, incarnation, status, true, suspectingNodes, metadata);
    }

    /** The same belief with other metadata. */
    public MemberState withMetadata(Metadata newMetadata) {
        return new MemberState(node, startTimeMillis, incarnation, status, isLeaving, suspectingNodes, newMetadata);
    }

    /**
     * What both together say. The final states beat all; then a higher incarnation beats a lower one; at equal
     * incarnations unreachable beats suspect beats alive (SWIM section 4.2, with the two differences that unreachable is
     * not final and that a final state needs a reason other than silence). Two suspicions of one incarnation unite their
     * suspecting nodes.
     *
     * @throws IllegalArgumentException if {@code other} is about another node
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

    /** Whether this belief replaces {@code current}; equal ones do not replace each other. */
    public boolean overrides(MemberState current) {
        if (status.isFinal() || current.status.isFinal()) {
            return status.compareTo(current.status) > 0;
        }
        if (incarnation != current.incarnation) {
            return incarnation > current.incarnation;
        }
        return status.compareTo(current.status) > 0;
    }

    /** A node says at its newest incarnation whether it is leaving; so it can contradict who says so for it. */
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
     * The uids of the nodes that have seen a suspect miss a probe, each for itself. Only the {@link #MAX_SIZE} smallest are kept:
     * a cut by order rather than by arrival keeps the union commutative, associative and idempotent. Immutable.
     */
    public static final class SuspectingNodes {
        /** The first suspecting node and the confirmations that can shorten a suspicion (Lifeguard's K = 3). */
        public static final int MAX_SIZE = 4;

        /** No suspecting node. */
        public static final SuspectingNodes NONE = new SuspectingNodes(new long[0]);

        private final long[] uids;

        private SuspectingNodes(long[] uids) {
            this.uids = uids;
        }

        /** Those of {@code uids} that are kept. */
        public static SuspectingNodes of(long... uids) {
            return uids.length == 0
                    ? NONE
                    : new SuspectingNodes(Arrays.stream(uids)
                            .sorted()
                            .distinct()
                            .limit(MAX_SIZE)
                            .toArray());
        }

        /** The suspecting nodes of both. */
        public SuspectingNodes union(SuspectingNodes other) {
            if (other.uids.length == 0 || Arrays.equals(uids, other.uids)) {
                return this;
            }
            long[] combined = Arrays.copyOf(uids, uids.length + other.uids.length);
            System.arraycopy(other.uids, 0, combined, uids.length, other.uids.length);
            return of(combined);
        }

        /** How many there are, 0 to {@link #MAX_SIZE}. */
        public int size() {
            return uids.length;
        }

        /** Whether a node is among them. */
        public boolean contains(long uid) {
            return Arrays.binarySearch(uids, uid) >= 0;
        }

        /** Their uids, ascending. */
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
     * What a node says of itself besides being alive. Its version is its own and not the incarnation, so that describing
     * oneself anew refutes nothing. Immutable.
     */
    public static final class Metadata implements Comparable<Metadata> {
        /** The most bytes a node may say of itself. */
        public static final int MAX_BYTES = 512;

        /** Nothing said yet. */
        public static final Metadata EMPTY = new Metadata(0, new byte[0]);

        private final long version;
        private final byte[] bytes;

        /** Version {@code version}, 0 or more, of at most {@link #MAX_BYTES} bytes, which are copied. */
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

        /** Raised by the node with each change. */
        public long version() {
            return version;
        }

        /** The same content as the version after {@code other}'s. */
        Metadata withVersionAfter(Metadata other) {
            return new Metadata(other.version + 1, bytes);
        }

        /** The content, copied. */
        public byte[] bytes() {
            return bytes.clone();
        }

        /** How long the content is. */
        public int size() {
            return bytes.length;
        }

        /** By version, then content, so that two contents under one version converge wherever they meet. */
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
