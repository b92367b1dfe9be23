package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.simulation.StateDigest;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * A model of Pekko's Gossip, Reachability and VectorClock classes. It contains the members and their phases, each
 * observer's unreachable nodes, the nodes that have seen this version, and the vector clock.
 *
 * <p>Nodes are identified by their index in {@link NodeTable}, and a {@code long} is a bit mask of nodes. Instances are
 * immutable, so every change returns a new one.
 */
@SuppressWarnings("EnumOrdinal") // the ordinal is only an in-memory array index
public final class GossipModel {
    private static final Phase[] PHASES = Phase.values();
    private static final int DOWN = Phase.DOWN.ordinal();
    private static final int EXITING = Phase.EXITING.ordinal();

    /** The causal order of two versions. */
    enum VersionOrder {
        SAME,
        BEFORE,
        AFTER,
        CONCURRENT
    }

    private final long[] byPhase;
    private final int[] upNumbers;
    private final long[] unreachable;
    private final long[] terminated;
    private final int[] observerVersions;
    private final int[] vectorClock;
    private long tombstones;
    private long seen;

    /** Creates a gossip without members. */
    GossipModel(int nodeCount) {
        byPhase = new long[PHASES.length];
        upNumbers = new int[nodeCount];
        Arrays.fill(upNumbers, Voter.NOT_YET);
        unreachable = new long[nodeCount];
        terminated = new long[nodeCount];
        observerVersions = new int[nodeCount];
        vectorClock = new int[nodeCount];
    }

    private GossipModel(GossipModel from) {
        byPhase = from.byPhase.clone();
        upNumbers = from.upNumbers.clone();
        unreachable = from.unreachable.clone();
        terminated = from.terminated.clone();
        observerVersions = from.observerVersions.clone();
        vectorClock = from.vectorClock.clone();
        tombstones = from.tombstones;
        seen = from.seen;
    }

    // ---- queries

    public long memberMaskIn(Phase phase) {
        return byPhase[phase.ordinal()];
    }

    public long memberMaskIn(Phase first, Phase other) {
        return memberMaskIn(first) | memberMaskIn(other);
    }

    public long members() {
        long members = 0;
        for (long phaseMembers : byPhase) {
            members |= phaseMembers;
        }
        return members;
    }

    public boolean isMember(int nodeIndex) {
        return BitMasks.contains(members(), nodeIndex);
    }

    /** Returns whether the node has a tombstone, which means that it was a member and can never rejoin. */
    boolean isRemoved(int nodeIndex) {
        return BitMasks.contains(tombstones, nodeIndex);
    }

    Phase phase(int nodeIndex) {
        for (Phase phase : PHASES) {
            if (BitMasks.contains(memberMaskIn(phase), nodeIndex)) {
                return phase;
            }
        }
        throw new IllegalArgumentException("nodeIndex must belong to a member, was " + nodeIndex);
    }

    int upNumber(int nodeIndex) {
        return upNumbers[nodeIndex];
    }

    public long seenByMask() {
        return seen;
    }

    /** Returns the nodes that {@code observer} has marked unreachable or terminated. */
    long unreachableFrom(int observer) {
        return unreachable[observer] | terminated[observer];
    }

    boolean isMarkedTerminatedBy(int observer, int subject) {
        return BitMasks.contains(terminated[observer], subject);
    }

    /** Returns the nodes that at least one member in {@code observers} has marked unreachable or terminated. */
    public long unreachableFromAny(long observers) {
        long all = 0;
        for (long remaining = observers & members(); remaining != 0; remaining &= remaining - 1) {
            all |= unreachableFrom(Long.numberOfTrailingZeros(remaining));
        }
        return all;
    }

    // ---- changes

    /** Returns a copy with the node in the given phase. The node is added if it is not yet a member. */
    GossipModel withPhase(int nodeIndex, Phase phase) {
        GossipModel next = new GossipModel(this);
        next.setPhase(nodeIndex, phase);
        if (phase == Phase.DOWN) {
            next.seen &= ~BitMasks.of(nodeIndex);
        }
        return next;
    }

    /**
     * Returns a copy in which the node has the status Up and the given up number. Up numbers give the order in which
     * members became Up, so a lower one means an older member.
     */
    GossipModel withMemberUp(int nodeIndex, int upNumber) {
        GossipModel next = withPhase(nodeIndex, Phase.UP);
        next.upNumbers[nodeIndex] = upNumber;
        return next;
    }

    private void setPhase(int nodeIndex, Phase phase) {
        for (int each = 0; each < byPhase.length; each++) {
            byPhase[each] &= ~BitMasks.of(nodeIndex);
        }
        byPhase[phase.ordinal()] |= BitMasks.of(nodeIndex);
    }

    /** Returns a copy in which the node is permanently removed. */
    GossipModel withoutMember(int nodeIndex) {
        GossipModel next = new GossipModel(this);
        long others = ~BitMasks.of(nodeIndex);
        for (int each = 0; each < byPhase.length; each++) {
            next.byPhase[each] &= others;
        }
        next.seen &= others;
        next.tombstones |= ~others;
        next.vectorClock[nodeIndex] = 0;
        next.retainReachabilityAndUpNumbersOf(others);
        return next;
    }

    /**
     * Discards the reachability records and up numbers of all nodes outside {@code allowed}, both as observers and as
     * subjects.
     */
    private void retainReachabilityAndUpNumbersOf(long allowed) {
        for (int nodeIndex = 0; nodeIndex < observerVersions.length; nodeIndex++) {
            boolean isAllowed = BitMasks.contains(allowed, nodeIndex);
            unreachable[nodeIndex] &= isAllowed ? allowed : 0;
            terminated[nodeIndex] &= isAllowed ? allowed : 0;
            observerVersions[nodeIndex] = isAllowed ? observerVersions[nodeIndex] : 0;
            upNumbers[nodeIndex] = isAllowed ? upNumbers[nodeIndex] : Voter.NOT_YET;
        }
    }

    /** Returns a copy with the observer's reachability records replaced. */
    GossipModel withReachability(int observer, long unreachableNow, long terminatedNow) {
        GossipModel next = new GossipModel(this);
        next.unreachable[observer] = unreachableNow;
        next.terminated[observer] = terminatedNow;
        next.observerVersions[observer]++;
        return next;
    }

    /**
     * Returns a copy in which the vector clock entry of {@code author} is incremented, and only the nodes in
     * {@code seenBy} count as having seen the new version.
     */
    GossipModel withNewVersion(int author, long seenBy) {
        GossipModel next = new GossipModel(this);
        next.vectorClock[author]++;
        next.seen = seenBy;
        return next;
    }

    GossipModel withSeenBy(long others) {
        if ((seen | others) == seen) {
            return this;
        }
        GossipModel next = new GossipModel(this);
        next.seen |= others;
        return next;
    }

    // ---- versions

    /** Compares the vector clock of this gossip with that of {@code other}. */
    VersionOrder compareVectorClocks(GossipModel other) {
        boolean hasMore = false;
        boolean hasLess = false;
        for (int nodeIndex = 0; nodeIndex < vectorClock.length; nodeIndex++) {
            hasMore |= vectorClock[nodeIndex] > other.vectorClock[nodeIndex];
            hasLess |= vectorClock[nodeIndex] < other.vectorClock[nodeIndex];
        }
        if (hasMore) {
            return hasLess ? VersionOrder.CONCURRENT : VersionOrder.AFTER;
        }
        return hasLess ? VersionOrder.BEFORE : VersionOrder.SAME;
    }

    /**
     * Merges two concurrent versions. A member that is down or exiting in one version and absent from the other counts
     * as removed.
     */
    GossipModel merge(GossipModel other) {
        GossipModel merged = new GossipModel(this);
        merged.tombstones |= other.tombstones;
        merged.seen = 0;
        merged.mergeMembers(this, other);
        long members = merged.members();
        for (int nodeIndex = 0; nodeIndex < observerVersions.length; nodeIndex++) {
            if (other.observerVersions[nodeIndex] >= observerVersions[nodeIndex]) {
                merged.unreachable[nodeIndex] = other.unreachable[nodeIndex];
                merged.terminated[nodeIndex] = other.terminated[nodeIndex];
                merged.observerVersions[nodeIndex] = other.observerVersions[nodeIndex];
            }
            boolean isGone = BitMasks.contains(merged.tombstones, nodeIndex)
                    || isRemovedInOtherGossip(other, nodeIndex)
                    || other.isRemovedInOtherGossip(this, nodeIndex);
            merged.vectorClock[nodeIndex] = isGone ? 0 : Math.max(vectorClock[nodeIndex], other.vectorClock[nodeIndex]);
        }
        merged.retainReachabilityAndUpNumbersOf(members);
        return merged;
    }

    /**
     * Returns whether the other gossip has removed the node, which is the case if the node is down or exiting here and
     * is not a member there.
     */
    private boolean isRemovedInOtherGossip(GossipModel otherGossip, int nodeIndex) {
        return BitMasks.contains(byPhase[DOWN] | byPhase[EXITING], nodeIndex) && !otherGossip.isMember(nodeIndex);
    }

    /**
     * Merges the member lists of two gossips, giving each member the status that is later in its lifecycle. A member
     * that appears in only one of them is kept, unless it is down, exiting or already removed.
     */
    private void mergeMembers(GossipModel first, GossipModel other) {
        long both = first.members() & other.members();
        long unassigned = ((first.members() | other.members()) & ~tombstones) | both;
        for (int each = byPhase.length - 1; each >= 0; each--) {
            long inPhase = (first.byPhase[each] | other.byPhase[each]) & unassigned;
            unassigned &= ~inPhase;
            boolean isFinal = each == DOWN || each == EXITING;
            byPhase[each] = isFinal ? inPhase & both : inPhase;
            for (long remaining = inPhase; remaining != 0; remaining &= remaining - 1) {
                int nodeIndex = Long.numberOfTrailingZeros(remaining);
                int firstUpNumber =
                        BitMasks.contains(first.byPhase[each], nodeIndex) ? first.upNumbers[nodeIndex] : Voter.NOT_YET;
                int otherUpNumber =
                        BitMasks.contains(other.byPhase[each], nodeIndex) ? other.upNumbers[nodeIndex] : Voter.NOT_YET;
                upNumbers[nodeIndex] = Math.min(firstUpNumber, otherUpNumber);
            }
        }
    }

    /**
     * Returns whether both gossips have the same members, statuses and reachability and have been seen by the same
     * nodes, regardless of their vector clocks.
     */
    public boolean equalsIgnoringVersions(GossipModel other) {
        return Arrays.equals(byPhase, other.byPhase)
                && Arrays.equals(upNumbers, other.upNumbers)
                && Arrays.equals(unreachable, other.unreachable)
                && Arrays.equals(terminated, other.terminated)
                && seen == other.seen;
    }

    /**
     * Adds the gossips to the hash with which the model checker recognizes visited states. Version counters and member
     * ages are hashed only by their relative order, so that equivalent states have the same hash.
     */
    public static void addToStateHash(List<GossipModel> gossips, StateDigest digest) {
        for (GossipModel gossip : gossips) {
            for (long phaseMembers : gossip.byPhase) {
                digest.add(phaseMembers);
            }
            digest.add(gossip.seen);
            digest.add(gossip.tombstones);
            for (int nodeIndex = 0; nodeIndex < gossip.vectorClock.length; nodeIndex++) {
                int index = nodeIndex;
                digest.add(gossip.unreachable[nodeIndex]);
                digest.add(gossip.terminated[nodeIndex]);
                digest.add(maskOfGossipsWithLowerVersion(gossips, gossip, each -> each.vectorClock[index]));
                digest.add(maskOfGossipsWithLowerVersion(gossips, gossip, each -> each.observerVersions[index]));
                for (int other = 0; other < nodeIndex; other++) {
                    digest.add(Integer.compare(gossip.upNumbers[nodeIndex], gossip.upNumbers[other]));
                }
            }
        }
    }

    private static long maskOfGossipsWithLowerVersion(
            List<GossipModel> gossips, GossipModel gossip, ToIntFunction<GossipModel> versionOf) {
        int own = versionOf.applyAsInt(gossip);
        long lower = 0;
        for (int index = 0; index < gossips.size(); index++) {
            lower |= versionOf.applyAsInt(gossips.get(index)) < own ? BitMasks.of(index) : 0;
        }
        return own == 0 ? -1 : lower;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        BitMasks.forEach(members(), nodeIndex -> {
            text.append(nodeIndex).append(' ').append(phase(nodeIndex));
            if (unreachableFrom(nodeIndex) != 0) {
                text.append(" cannot reach ").append(Long.toBinaryString(unreachableFrom(nodeIndex)));
            }
            text.append(BitMasks.contains(seen, nodeIndex) ? ", " : "?, ");
        });
        return text + Arrays.toString(vectorClock);
    }
}
