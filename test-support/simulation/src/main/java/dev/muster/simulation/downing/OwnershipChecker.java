package dev.muster.simulation.downing;

import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import java.util.function.Consumer;

/** Checks the promise of one owner throughout a run, and throws a {@link DowningViolationException} if it is broken. */
final class OwnershipChecker {
    private final DowningWorld world;
    private final int[] founders = new int[BitMasks.CAPACITY];

    /** The nodes that each cluster has fenced, by its founder. */
    private final long[] fencedNodes = new long[BitMasks.CAPACITY];

    private final long[] removedNodes = new long[BitMasks.CAPACITY];

    /** The nodes that any cluster has fenced or removed. */
    private long expelledNodes;

    private Consumer<String> onLeaseOutsideCluster = problem -> {
        throw violation(problem);
    };

    OwnershipChecker(DowningWorld world) {
        this.world = world;
    }

    void onFenced(SimulatedDowningNode decider, int victim) {
        world.findRunningNode(victim).filter(SimulatedDowningNode::hasLease).ifPresent(node -> {
            throw violation("node " + victim + " was fenced by node " + decider.nodeIndex + " while it holds a lease");
        });
        fencedNodes[founderOf(decider.nodeIndex)] |= BitMasks.of(victim);
        expelledNodes |= BitMasks.of(victim);
    }

    /** Notes that a member now treats {@code nodes} as removed, and may take over their work. */
    void onRemoved(SimulatedDowningNode member, long nodes) {
        removedNodes[founderOf(member.nodeIndex)] |= nodes;
        expelledNodes |= nodes;
        BitMasks.forEach(nodes, node -> world.findRunningNode(node).ifPresent(this::check));
    }

    /**
     * Notes which cluster a node has entered. Another one may have admitted and fenced it without its noticing, which
     * does not bind this one.
     */
    void onEntered(int nodeIndex, int founder) {
        founders[nodeIndex] = founder;
    }

    /** Returns the node that has formed the cluster of a member. */
    int founderOf(int nodeIndex) {
        return founders[nodeIndex];
    }

    /** Replaces the violation for a lease that another cluster disregards, so that a test can examine what follows. */
    void onLeaseOutsideCluster(Consumer<String> check) {
        onLeaseOutsideCluster = check;
    }

    boolean isFencedOrRemoved(int nodeIndex) {
        return BitMasks.contains(expelledNodes, nodeIndex);
    }

    /** Checks that {@code node}, if it has a lease, is neither fenced nor removed and is the only owner of its work. */
    void check(SimulatedDowningNode node) {
        if (!node.hasLease()) {
            return;
        }
        if (BitMasks.contains(fencedNodes[founderOf(node.nodeIndex)], node.nodeIndex)) {
            throw violation("node " + node.nodeIndex + " has resumed after it was fenced");
        }
        if (BitMasks.contains(removedNodes[founderOf(node.nodeIndex)], node.nodeIndex)) {
            onLeaseOutsideCluster.accept("node " + node.nodeIndex + " has a lease after it was removed");
        }
        if (node.hostedShardsMask() == 0 || (world.formationSetup != null && !world.formationSetup.hasStore())) {
            return;
        }
        for (SimulatedDowningNode other : world.runningNodes()) {
            if (other != node && other.hasLease()) {
                checkPair(node, other);
            }
        }
    }

    private void checkPair(SimulatedDowningNode node, SimulatedDowningNode other) {
        if ((node.daemon.gossip().members() & other.daemon.gossip().members()) == 0) {
            if (!onlyAnswersReads(node) && !onlyAnswersReads(other)) {
                onLeaseOutsideCluster.accept(
                        "nodes " + node.nodeIndex + " and " + other.nodeIndex + " act for two clusters");
            }
        } else if ((other.hostedShardsMask() & node.hostedShardsMask()) != 0) {
            throw violation("nodes " + node.nodeIndex + " and " + other.nodeIndex + " both act for the same shard");
        }
    }

    /** Entities in memory keep answering through a store outage, even in a replaced cluster, but it holds no locks. */
    private boolean onlyAnswersReads(SimulatedDowningNode node) {
        return world.recordStore.isReplacedDuringOutage(node) && !node.mayHoldLocks();
    }

    private DowningViolationException violation(String problem) {
        return new DowningViolationException(problem + world.runningNodes());
    }
}
