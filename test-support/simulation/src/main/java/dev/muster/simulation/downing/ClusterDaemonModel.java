package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.simulation.StateDigest;

/**
 * One run's part in Pekko Cluster, as in its {@code ClusterCoreDaemon} and {@code MembershipState}: one data center, no version
 * checks, and full gossip where Pekko saves bytes by comparing digests first. Who gossips with whom and when is up to the caller.
 */
public final class ClusterDaemonModel {
    /** How many of its own ticks a run that is down waits for others to hear of it. */
    private static final int MAX_TICKS_WHILE_DOWN = 4;

    private final NodeTable nodeTable;
    private final int self;
    private final int weaklyUpTicks;
    private GossipModel gossip;
    private long exitingConfirmed;
    private int ticksWithoutConvergence;
    private int downTicks;
    private boolean isExiting;
    private boolean isTerminated;

    /** A run that is no member yet; who joins is weakly up after so many ticks of a leader that can do no more. */
    public ClusterDaemonModel(NodeTable nodeTable, int self, int weaklyUpTicks) {
        this.nodeTable = nodeTable;
        this.self = self;
        this.weaklyUpTicks = weaklyUpTicks;
        this.gossip = new GossipModel(nodeTable.nodeCount);
    }

    public ClusterDaemonModel copy() {
        ClusterDaemonModel copy = new ClusterDaemonModel(nodeTable, self, weaklyUpTicks);
        copy.gossip = gossip;
        copy.exitingConfirmed = exitingConfirmed;
        copy.ticksWithoutConvergence = ticksWithoutConvergence;
        copy.downTicks = downTicks;
        copy.isExiting = isExiting;
        copy.isTerminated = isTerminated;
        return copy;
    }

    /** Adds what it remembers beside the gossip. */
    public void addToDigest(StateDigest digest) {
        digest.add(exitingConfirmed);
        digest.add(Math.min(ticksWithoutConvergence, weaklyUpTicks));
        digest.add(downTicks + (isExiting ? 64 : 0));
    }

    public GossipModel gossip() {
        return gossip;
    }

    /** Whether it has seen that it exits, and hands over what it has. */
    public boolean isExiting() {
        return isExiting;
    }

    /** Whether it has stopped, as it was downed or has left. */
    public boolean isTerminated() {
        return isTerminated;
    }

    public boolean isMember() {
        return gossip.isMember(self);
    }

    // ---- joining and leaving

    /** Forms a cluster. */
    public void formCluster() {
        addJoiningMember(self);
        runLeaderActions();
    }

    /** Somebody asks to join; returns whether it is welcome. A new run ends the old one at its address first. */
    public boolean handleJoinRequest(int joiner) {
        if (isTerminated || !isMember() || isDownOrExiting(self)) {
            return false;
        }
        long membersAtAddress = gossip.members() & nodeTable.nodesAtSameAddress(joiner);
        if (membersAtAddress == 0) {
            addJoiningMember(joiner);
        } else if (!BitMasks.contains(membersAtAddress, joiner)) {
            int previousNode = Long.numberOfTrailingZeros(membersAtAddress);
            if (gossip.phase(previousNode) != Phase.DOWN) {
                commitGossip(gossip.withReachability(
                        self,
                        gossip.unreachableFrom(self) & ~terminatedNodes() & ~membersAtAddress,
                        terminatedNodes() | membersAtAddress));
                down(previousNode);
            }
            return false;
        }
        return true;
    }

    private void addJoiningMember(int joiner) {
        GossipModel next = gossip.withPhase(joiner, Phase.JOINING);
        commitGossip(next.isMember(self) ? next : next.withPhase(self, Phase.JOINING));
    }

    public void onWelcome(GossipModel from) {
        if (!isMember()) {
            gossip = from.withSeenBy(BitMasks.of(self));
        }
    }

    public void leave(int member) {
        if (gossip.isMember(member)
                && BitMasks.contains(
                        gossip.membersIn(Phase.JOINING, Phase.WEAKLY_UP) | gossip.membersIn(Phase.UP), member)) {
            commitGossip(gossip.withPhase(member, Phase.LEAVING));
        }
    }

    /** All that it had is handed over: returns who might be the leader and is to be told so. */
    public long completeExit() {
        gossip = gossip.withSeenBy(BitMasks.of(self));
        isTerminated = true;
        long others = gossip.members() & ~BitMasks.of(self);
        long first = leaderOf(others);
        return first | leaderOf(others & ~first);
    }

    public void onExitingConfirmed(int member) {
        exitingConfirmed |= BitMasks.of(member);
    }

    public void down(int member) {
        if (gossip.isMember(member) && gossip.phase(member) != Phase.DOWN) {
            commitGossip(gossip.withPhase(member, Phase.DOWN));
        }
    }

    // ---- gossip

    /** Whom it may send gossip to: not those whom it does not reach itself. */
    public long gossipTargets() {
        return gossip.members() & ~BitMasks.of(self) & ~gossip.unreachableFrom(self);
    }

    /** Takes what {@code from} knows; returns whether that one is to be told what it does not know yet. */
    public boolean receiveGossip(int from, GossipModel remote) {
        if (isTerminated || !BitMasks.contains(gossipTargets(), from) || !remote.isMember(self)) {
            return false;
        }
        GossipModel.VersionOrder versionOrder = remote.compare(gossip);
        GossipModel winner = switch (versionOrder) {
            case SAME -> gossip.withSeenBy(remote.seen());
            case BEFORE -> gossip;
            case AFTER -> remote;
            case CONCURRENT -> remote.merge(gossip);
        };
        boolean isUnseenBySender = !isExiting && !BitMasks.contains(remote.seen(), self);
        gossip = isExiting ? winner : winner.withSeenBy(BitMasks.of(self));
        isExiting |= BitMasks.contains(gossip.membersIn(Phase.EXITING), self);
        return versionOrder == GossipModel.VersionOrder.BEFORE
                || versionOrder == GossipModel.VersionOrder.CONCURRENT
                || isUnseenBySender;
    }

    private void commitGossip(GossipModel changed) {
        gossip = changed.withNewVersion(self, isExiting ? 0 : BitMasks.of(self));
    }

    private long terminatedNodes() {
        long terminated = 0;
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            terminated |= gossip.isTerminated(self, nodeIndex) ? BitMasks.of(nodeIndex) : 0;
        }
        return terminated;
    }

    /** What the failure detector says now. Who is known to have ended is not reached again. */
    public void updateReachability(long unavailable) {
        long terminated = terminatedNodes();
        long next = unavailable & gossip.members() & ~BitMasks.of(self) & ~terminated;
        if (isMember() && (next | terminated) != gossip.unreachableFrom(self)) {
            commitGossip(gossip.withReachability(self, next, terminated));
        }
    }

    // ---- the leader

    /** What each run does from time to time: the leader moves members on if everybody has seen the same. */
    public void runLeaderActions() {
        if (BitMasks.contains(leaderOf(gossip.members()), self)) {
            if (isConverged()) {
                ticksWithoutConvergence = 0;
                advanceMemberStatuses();
            } else if (++ticksWithoutConvergence >= weaklyUpTicks) {
                long joining =
                        gossip.membersIn(Phase.JOINING) & ~gossip.unreachableFromAny(~gossip.membersIn(Phase.DOWN));
                GossipModel next = gossip;
                for (long remaining = joining; remaining != 0; remaining &= remaining - 1) {
                    next = next.withPhase(Long.numberOfTrailingZeros(remaining), Phase.WEAKLY_UP);
                }
                if (joining != 0) {
                    commitGossip(next);
                }
            }
        }
        exitingConfirmed &= gossip.members();
        stopIfDown();
    }

    private void stopIfDown() {
        long down = gossip.membersIn(Phase.DOWN);
        if (BitMasks.contains(down, self)) {
            long waiting = down & ~gossip.unreachableFromAny(-1) & ~gossip.seen();
            isTerminated |= downTicks >= MAX_TICKS_WHILE_DOWN || waiting == 0;
            downTicks++;
        }
    }

    private long leaderOf(long members) {
        long candidates =
                members & ~gossip.membersIn(Phase.DOWN) & ~(gossip.unreachableFromAny(-1) & ~BitMasks.of(self));
        long[] ranks = {
            gossip.membersIn(Phase.UP, Phase.LEAVING),
            gossip.membersIn(Phase.WEAKLY_UP),
            gossip.membersIn(Phase.JOINING),
            gossip.membersIn(Phase.EXITING)
        };
        for (long rank : ranks) {
            if ((candidates & rank) != 0) {
                return lowestAddress(candidates & rank);
            }
        }
        return 0;
    }

    /** Whoever of them has the lowest address. */
    private long lowestAddress(long nodes) {
        int first = Long.numberOfTrailingZeros(nodes);
        for (long remaining = nodes; remaining != 0; remaining &= remaining - 1) {
            int nodeIndex = Long.numberOfTrailingZeros(remaining);
            first = nodeTable.addressOf(nodeIndex) < nodeTable.addressOf(first) ? nodeIndex : first;
        }
        return BitMasks.of(first);
    }

    /** Whether all who count have seen this, and nobody is missing who is not on the way out. */
    boolean isConverged() {
        long settled = gossip.membersIn(Phase.UP, Phase.LEAVING);
        long needed = settled != 0 ? settled : gossip.membersIn(Phase.JOINING, Phase.WEAKLY_UP);
        long unreachable = gossip.unreachableFromAny(~gossip.membersIn(Phase.DOWN)) & ~BitMasks.of(self);
        return (needed & ~gossip.seen() & ~exitingConfirmed) == 0
                && (unreachable & ~exitingConfirmed & ~gossip.membersIn(Phase.DOWN, Phase.EXITING)) == 0;
    }

    private void advanceMemberStatuses() {
        GossipModel next = gossip;
        int upNumber = maxUpNumber();
        for (long remaining = gossip.membersIn(Phase.JOINING, Phase.WEAKLY_UP);
                remaining != 0;
                remaining &= remaining - 1) {
            next = next.withUp(Long.numberOfTrailingZeros(remaining), ++upNumber);
        }
        for (long remaining = gossip.membersIn(Phase.LEAVING); remaining != 0; remaining &= remaining - 1) {
            next = next.withPhase(Long.numberOfTrailingZeros(remaining), Phase.EXITING);
        }
        long removed = (gossip.unreachableFromAny(-1) & gossip.membersIn(Phase.DOWN, Phase.EXITING))
                | (exitingConfirmed & gossip.membersIn(Phase.EXITING));
        for (long remaining = removed; remaining != 0; remaining &= remaining - 1) {
            next = next.withoutMember(Long.numberOfTrailingZeros(remaining));
        }
        if (next != gossip) {
            isExiting |= BitMasks.contains(next.membersIn(Phase.EXITING), self);
            commitGossip(next);
        }
    }

    private int maxUpNumber() {
        int maxUpNumber = 0;
        for (long remaining = gossip.members(); remaining != 0; remaining &= remaining - 1) {
            int upNumber = gossip.upNumber(Long.numberOfTrailingZeros(remaining));
            maxUpNumber = upNumber == Voter.NOT_YET ? maxUpNumber : Math.max(maxUpNumber, upNumber);
        }
        return maxUpNumber;
    }

    private boolean isDownOrExiting(int nodeIndex) {
        return BitMasks.contains(gossip.membersIn(Phase.DOWN, Phase.EXITING), nodeIndex);
    }
}
