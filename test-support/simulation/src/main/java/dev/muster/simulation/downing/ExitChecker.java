package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that no node stops without a cause in the faults. A node may be removed only if it had a broken link or was
 * slower than another node. It may exit only if it was removed, or could not reach a quorum of its members or a
 * majority of the recorded voters. Slowness that all nodes share is no cause, and neither is a stranger.
 */
final class ExitChecker {
    /** How long after a fault its consequences may follow, not counting pauses of all nodes. */
    private static final long MEMORY_NANOS = Duration.ofSeconds(40).toNanos();

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final DowningWorld world;
    private final long[] impairedNanos;
    private final long[] cutOffNanos;

    /** For each node, the sets of members that it has seen up since it last held a lease, as bit masks. */
    private final Map<Integer, Set<Long>> upMembersSeen = new HashMap<>();

    private long starvedNodes;
    private long runningNanos;
    private int removalCount;

    ExitChecker(DowningWorld world) {
        this.world = world;
        this.impairedNanos = new long[world.nodeTable.nodeCount];
        this.cutOffNanos = new long[world.nodeTable.nodeCount];
        Arrays.fill(impairedNanos, NEVER);
        Arrays.fill(cutOffNanos, NEVER);
    }

    /** Notes a node's membership. It needs a majority of each one that it sees without a lease. */
    void onGossip(SimulatedDowningNode node) {
        Set<Long> seen = upMembersSeen.computeIfAbsent(node.nodeIndex, index -> new HashSet<>());
        if (node.hasLease()) {
            seen.clear();
        }
        seen.add(node.daemon.gossip().memberMaskIn(Phase.UP));
    }

    /** Records the faults in force, given the bit mask of starved nodes and the time since the last call. */
    void observe(long nextStarvedNodes, long elapsedNanos) {
        starvedNodes = nextStarvedNodes;
        runningNanos += elapsedNanos;
        List<SimulatedDowningNode> running = world.runningNodes();
        long voters = 0;
        for (NodeId voter : world.recordStore.record().voters()) {
            voters |= BitMasks.of(world.nodeTable.indexOf(voter));
        }
        boolean areAllStarved = running.stream().allMatch(node -> BitMasks.contains(starvedNodes, node.nodeIndex));
        for (SimulatedDowningNode node : running) {
            long reached = 0;
            boolean isImpaired = !areAllStarved && BitMasks.contains(starvedNodes, node.nodeIndex);
            for (SimulatedDowningNode other : running) {
                boolean isCut =
                        world.network.isCut(node.name, other.name) || world.network.isCut(other.name, node.name);
                isImpaired |= isCut;
                reached |= isCut ? 0 : BitMasks.of(other.nodeIndex);
            }
            if (isImpaired) {
                impairedNanos[node.nodeIndex] = runningNanos;
            }
            onGossip(node);
            GossipModel gossip = node.daemon.gossip();
            long reachedNodes = reached;
            int upAndReached = Long.bitCount(reached & gossip.memberMaskIn(Phase.UP));
            boolean lacksQuorum = gossip.members() != 0 && upAndReached <= Long.bitCount(gossip.members() & ~reached);
            if (lacksQuorum
                    || upMembersSeen.getOrDefault(node.nodeIndex, Set.of()).stream()
                            .anyMatch(up -> lacksMajority(reachedNodes, up))
                    || lacksMajority(reached, voters)) {
                cutOffNanos[node.nodeIndex] = runningNanos;
            }
        }
    }

    private static boolean lacksMajority(long reached, long nodes) {
        return nodes != 0 && 2 * Long.bitCount(reached & nodes) <= Long.bitCount(nodes);
    }

    void checkDecision(SimulatedDowningNode decider, Decision decision) {
        if (decision.isOwnEnd()) {
            checkExit(decider, "downed itself as " + decision.ground());
            return;
        }
        for (NodeId victim : decision.victims()) {
            removalCount++;
            world.findRunningNode(world.nodeTable.indexOf(victim))
                    .filter(node -> !node.hasAskedToLeave() && !isRecent(impairedNanos[node.nodeIndex]))
                    .ifPresent(node -> {
                        throw new DowningViolationException("node " + node.nodeIndex + " was removed by node "
                                + decider.nodeIndex + " although it was healthy" + world.runningNodes());
                    });
        }
    }

    void checkExit(SimulatedDowningNode node, String reason) {
        observe(starvedNodes, 0);
        ClusterRecord record = world.recordStore.record();
        boolean isRemoved = world.checker.isFencedOrRemoved(node.nodeIndex)
                || record.clusterId() != node.clusterId()
                || record.out().contains(world.nodeTable.nodeId(node.nodeIndex))
                || isUnknownToItsCluster(node);
        if (!isRemoved && !node.hasAskedToLeave() && !isRecent(cutOffNanos[node.nodeIndex])) {
            throw new DowningViolationException("node " + node.nodeIndex + " was neither removed nor cut off, but "
                    + reason + "; " + record + world.runningNodes());
        }
    }

    /** A join is lost if the member that accepted it dies before it gossips. */
    private boolean isUnknownToItsCluster(SimulatedDowningNode node) {
        List<SimulatedDowningNode> serving = world.runningNodes().stream()
                .filter(SimulatedDowningNode::hasLease)
                .toList();
        return !serving.isEmpty()
                && serving.stream().noneMatch(other -> other.daemon.gossip().isMember(node.nodeIndex));
    }

    /** Returns how many times a node has downed another. */
    int removalCount() {
        return removalCount;
    }

    private boolean isRecent(long faultNanos) {
        return runningNanos - faultNanos < MEMORY_NANOS;
    }
}
