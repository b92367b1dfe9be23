package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Voter;
import dev.muster.simulation.StateDigest;

/**
 * A model of one node's membership logic in Pekko Cluster, based on Pekko's {@code ClusterCoreDaemon} and
 * {@code MembershipState}. It has one data center and no version checks, and it always sends the full gossip where
 * Pekko first compares digests. The caller decides when and with whom a node gossips.
 *
 * <p>Nodes are identified by their index in {@link NodeTable}, and a {@code long} is a bit mask of nodes.
 */
public final class ClusterDaemonModel {
    /**
     * The maximum number of periodic ticks for which a downed node keeps running, so that gossip can spread its down
     * status before it terminates.
     */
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

    /**
     * Creates a node that is not yet a member. If it is the leader and the gossip does not converge for
     * {@code weaklyUpTicks} ticks, it moves joining members to Pekko's WeaklyUp status.
     */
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

    /**
     * Adds this node's state, except for its gossip, to the hash with which the model checker recognizes states that it
     * has already visited.
     */
    public void addToStateHash(StateDigest digest) {
        digest.add(exitingConfirmed);
        digest.add(Math.min(ticksWithoutConvergence, weaklyUpTicks));
        digest.add(downTicks + (isExiting ? 64 : 0));
    }

    public GossipModel gossip() {
        return gossip;
    }

    /** Returns whether this node has seen its own status change to exiting, and is therefore handing off its shards. */
    public boolean isExiting() {
        return isExiting;
    }

    /** Returns whether this node has stopped because it was downed or has left. */
    public boolean isTerminated() {
        return isTerminated;
    }

    public boolean isMember() {
        return gossip.isMember(self);
    }

    // ---- joining and leaving

    public void formCluster() {
        addJoiningMember(self);
        runLeaderActions();
    }

    /**
     * Handles a join request and returns whether to reply with a welcome. If an earlier node at the same address is
     * still a member, that node is downed first and the joiner has to retry.
     */
    public boolean tryAdmitJoiner(int joiner) {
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
                        gossip.unreachableFrom(self) & ~terminatedNodesMask() & ~membersAtAddress,
                        terminatedNodesMask() | membersAtAddress));
                markDown(previousNode);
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

    public void markLeaving(int member) {
        if (gossip.isMember(member)
                && BitMasks.contains(
                        gossip.memberMaskIn(Phase.JOINING, Phase.WEAKLY_UP) | gossip.memberMaskIn(Phase.UP), member)) {
            commitGossip(gossip.withPhase(member, Phase.LEAVING));
        }
    }

    /**
     * Terminates this leaving node after it has handed off its shards. Returns a bit mask of the two members most
     * likely to be the leader, which the caller must notify that the exit is complete.
     */
    public long terminateAndGetLeadersToNotify() {
        gossip = gossip.withSeenBy(BitMasks.of(self));
        isTerminated = true;
        long others = gossip.members() & ~BitMasks.of(self);
        long first = leaderMaskAmong(others);
        return first | leaderMaskAmong(others & ~first);
    }

    public void onExitingConfirmed(int member) {
        exitingConfirmed |= BitMasks.of(member);
    }

    public void markDown(int member) {
        if (gossip.isMember(member) && gossip.phase(member) != Phase.DOWN) {
            commitGossip(gossip.withPhase(member, Phase.DOWN));
        }
    }

    // ---- gossip

    /** Returns the members that this node may gossip to, which excludes those that it has marked unreachable. */
    public long gossipTargetsMask() {
        return gossip.members() & ~BitMasks.of(self) & ~gossip.unreachableFrom(self);
    }

    /**
     * Merges the received gossip, and returns whether this node should reply with its own because the sender is behind.
     */
    public boolean mergeGossipAndCheckReplyNeeded(int from, GossipModel remote) {
        if (isTerminated || !BitMasks.contains(gossipTargetsMask(), from) || !remote.isMember(self)) {
            return false;
        }
        GossipModel.VersionOrder versionOrder = remote.compareVectorClocks(gossip);
        GossipModel winner = switch (versionOrder) {
            case SAME -> gossip.withSeenBy(remote.seenByMask());
            case BEFORE -> gossip;
            case AFTER -> remote;
            case CONCURRENT -> remote.merge(gossip);
        };
        boolean isUnseenBySender = !isExiting && !BitMasks.contains(remote.seenByMask(), self);
        gossip = isExiting ? winner : winner.withSeenBy(BitMasks.of(self));
        isExiting |= BitMasks.contains(gossip.memberMaskIn(Phase.EXITING), self);
        return versionOrder == GossipModel.VersionOrder.BEFORE
                || versionOrder == GossipModel.VersionOrder.CONCURRENT
                || isUnseenBySender;
    }

    private void commitGossip(GossipModel changed) {
        gossip = changed.withNewVersion(self, isExiting ? 0 : BitMasks.of(self));
    }

    private long terminatedNodesMask() {
        long terminated = 0;
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            terminated |= gossip.isMarkedTerminatedBy(self, nodeIndex) ? BitMasks.of(nodeIndex) : 0;
        }
        return terminated;
    }

    /**
     * Replaces the set of members that this node observes as unreachable. A node marked as terminated never becomes
     * reachable again.
     */
    public void updateReachability(long unreachableMask) {
        long terminated = terminatedNodesMask();
        long next = unreachableMask & gossip.members() & ~BitMasks.of(self) & ~terminated;
        if (isMember() && (next | terminated) != gossip.unreachableFrom(self)) {
            commitGossip(gossip.withReachability(self, next, terminated));
        }
    }

    // ---- leader actions

    /** Runs periodically on every node. On convergence, the leader advances members to their next status. */
    public void runLeaderActions() {
        if (BitMasks.contains(leaderMaskAmong(gossip.members()), self)) {
            if (isConverged()) {
                ticksWithoutConvergence = 0;
                advanceMemberStatuses();
            } else if (++ticksWithoutConvergence >= weaklyUpTicks) {
                long joining = gossip.memberMaskIn(Phase.JOINING)
                        & ~gossip.unreachableFromAny(~gossip.memberMaskIn(Phase.DOWN));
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
        terminateIfDowned();
    }

    private void terminateIfDowned() {
        long down = gossip.memberMaskIn(Phase.DOWN);
        if (BitMasks.contains(down, self)) {
            long waiting = down & ~gossip.unreachableFromAny(-1) & ~gossip.seenByMask();
            isTerminated |= downTicks >= MAX_TICKS_WHILE_DOWN || waiting == 0;
            downTicks++;
        }
    }

    private long leaderMaskAmong(long members) {
        long candidates =
                members & ~gossip.memberMaskIn(Phase.DOWN) & ~(gossip.unreachableFromAny(-1) & ~BitMasks.of(self));
        long[] ranks = {
            gossip.memberMaskIn(Phase.UP, Phase.LEAVING),
            gossip.memberMaskIn(Phase.WEAKLY_UP),
            gossip.memberMaskIn(Phase.JOINING),
            gossip.memberMaskIn(Phase.EXITING)
        };
        for (long rank : ranks) {
            if ((candidates & rank) != 0) {
                return lowestAddressNodeMask(candidates & rank);
            }
        }
        return 0;
    }

    /** Returns a bit mask that contains only the node with the lowest address. */
    private long lowestAddressNodeMask(long nodes) {
        int first = Long.numberOfTrailingZeros(nodes);
        for (long remaining = nodes; remaining != 0; remaining &= remaining - 1) {
            int nodeIndex = Long.numberOfTrailingZeros(remaining);
            first = nodeTable.addressOf(nodeIndex) < nodeTable.addressOf(first) ? nodeIndex : first;
        }
        return BitMasks.of(first);
    }

    /**
     * Returns whether the gossip has converged: all up and leaving members have seen this version, and every
     * unreachable member is down or exiting. If no member is up or leaving, the joining and weakly up members must have
     * seen it instead.
     */
    boolean isConverged() {
        long settled = gossip.memberMaskIn(Phase.UP, Phase.LEAVING);
        long needed = settled != 0 ? settled : gossip.memberMaskIn(Phase.JOINING, Phase.WEAKLY_UP);
        long unreachable = gossip.unreachableFromAny(~gossip.memberMaskIn(Phase.DOWN)) & ~BitMasks.of(self);
        return (needed & ~gossip.seenByMask() & ~exitingConfirmed) == 0
                && (unreachable & ~exitingConfirmed & ~gossip.memberMaskIn(Phase.DOWN, Phase.EXITING)) == 0;
    }

    private void advanceMemberStatuses() {
        GossipModel next = gossip;
        int upNumber = maxUpNumber();
        for (long remaining = gossip.memberMaskIn(Phase.JOINING, Phase.WEAKLY_UP);
                remaining != 0;
                remaining &= remaining - 1) {
            next = next.withMemberUp(Long.numberOfTrailingZeros(remaining), ++upNumber);
        }
        for (long remaining = gossip.memberMaskIn(Phase.LEAVING); remaining != 0; remaining &= remaining - 1) {
            next = next.withPhase(Long.numberOfTrailingZeros(remaining), Phase.EXITING);
        }
        long removed = (gossip.unreachableFromAny(-1) & gossip.memberMaskIn(Phase.DOWN, Phase.EXITING))
                | (exitingConfirmed & gossip.memberMaskIn(Phase.EXITING));
        for (long remaining = removed; remaining != 0; remaining &= remaining - 1) {
            next = next.withoutMember(Long.numberOfTrailingZeros(remaining));
        }
        if (next != gossip) {
            isExiting |= BitMasks.contains(next.memberMaskIn(Phase.EXITING), self);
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
        return BitMasks.contains(gossip.memberMaskIn(Phase.DOWN, Phase.EXITING), nodeIndex);
    }
}
