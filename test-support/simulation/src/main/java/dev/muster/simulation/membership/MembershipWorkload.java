package dev.muster.simulation.membership;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates the calls that a cluster makes to its failure detector during a run: nodes leave, are removed, change their
 * metadata, and are introduced to each other. The times depend only on the seed, not on the faults.
 */
final class MembershipWorkload {
    /** The maximum time that a generated membership change, such as a removal, takes to reach all nodes. */
    static final long MAX_PROPAGATION_NANOS = 10 * SwimCluster.SECOND;

    private static final long MAX_DELAY_NANOS = 3 * SwimCluster.SECOND;
    private static final int MAX_METADATA_BYTES = 128;

    private final SwimCluster cluster;
    private final SplittableRandom random;
    private final List<NodeId> everSeen = new ArrayList<>();
    private final List<String> hostsAllowedToLeave;

    /**
     * Creates a workload.
     *
     * @param hostsAllowedToLeave the names of the nodes that may leave permanently
     */
    MembershipWorkload(SwimCluster cluster, List<String> hostsAllowedToLeave) {
        this.cluster = cluster;
        this.hostsAllowedToLeave = hostsAllowedToLeave;
        this.random = cluster.network.newRandomStream("workload");
    }

    /**
     * Schedules random metadata updates, joins, leaves and removals between the two times. The nodes must exist by
     * {@code beginNanos}.
     */
    void scheduleRandomMembershipChanges(long beginNanos, long endNanos) {
        List<Runnable> actions = List.of(
                this::updateRandomMetadata,
                this::updateRandomMetadata,
                this::addRandomMemberToRandomNode,
                this::removeRandomNode,
                this::makeRandomNodeLeave);
        double perKind = 3 * random.nextDouble();
        for (Runnable action : actions) {
            int times = (int) Math.round(perKind * random.nextDouble());
            for (int time = 0; time < times; time++) {
                cluster.network.scheduleAt(random.nextLong(beginNanos, endNanos), action);
            }
        }
    }

    private SwimNode pickRandomNode() {
        List<SwimNode> nodes = cluster.latestNodePerHost();
        SwimNode node = nodes.get(random.nextInt(nodes.size()));
        everSeen.add(node.id);
        return node;
    }

    private void updateRandomMetadata() {
        SwimNode node = pickRandomNode();
        byte[] metadata = new byte[random.nextInt(MAX_METADATA_BYTES)];
        random.nextBytes(metadata);
        if (node.isRunning) {
            scheduleOnNode(
                    node,
                    0,
                    () -> node.executeAndScheduleNextTick(node.swim.setMetadata(cluster.network.nowNanos(), metadata)));
        }
    }

    /**
     * Adds a random node, which may have terminated by now, to the SWIM member list of another random node, as the
     * cluster does when it admits a member.
     */
    private void addRandomMemberToRandomNode() {
        SwimNode node = pickRandomNode();
        pickRandomNode();
        NodeId introduced = everSeen.get(random.nextInt(everSeen.size()));
        if (node.isRunning) {
            scheduleOnNode(
                    node,
                    0,
                    () -> node.executeAndScheduleNextTick(
                            node.swim.addClusterMember(cluster.network.nowNanos(), introduced)));
        }
    }

    /**
     * Simulates the cluster removing a node, which may still be running. Each other node is notified after a random
     * delay.
     */
    private void removeRandomNode() {
        SwimNode removed = pickRandomNode();
        cluster.invariants.markRemoved(removed.id);
        scheduleRemovalOnAllOtherNodes(removed);
    }

    private void makeRandomNodeLeave() {
        SwimNode leaver = pickRandomNode();
        boolean mayLeave = leaver.isRunning
                && hostsAllowedToLeave.contains(leaver.name)
                && cluster.runningNodes().size() > 2;
        if (!mayLeave) {
            return;
        }
        cluster.invariants.markRemoved(leaver.id);
        scheduleOnNode(
                leaver, 0, () -> leaver.executeAndScheduleNextTick(leaver.swim.leave(cluster.network.nowNanos())));
        scheduleOnNode(leaver, SwimCluster.SECOND, () -> scheduleRemovalOnAllOtherNodes(leaver));
        scheduleOnNode(leaver, 2 * SwimCluster.SECOND, () -> {
            leaver.executeAndScheduleNextTick(leaver.swim.remove(cluster.network.nowNanos(), leaver.id));
            scheduleOnNode(leaver, SwimCluster.SECOND, () -> cluster.crash(leaver.name));
        });
    }

    private void scheduleRemovalOnAllOtherNodes(SwimNode removed) {
        for (SwimNode other : cluster.runningNodes()) {
            if (!other.name.equals(removed.name)) {
                scheduleOnNode(other, random.nextLong(MAX_DELAY_NANOS), () -> removeFromMemberListOf(other, removed));
            }
        }
    }

    /**
     * Removes {@code removed} from the member list of {@code node}, unless {@code node} has itself been removed from
     * the cluster. Two nodes that removed each other would form two clusters.
     */
    private void removeFromMemberListOf(SwimNode node, SwimNode removed) {
        if (!cluster.invariants.isRemoved(node.id)) {
            node.executeAndScheduleNextTick(node.swim.remove(cluster.network.nowNanos(), removed.id));
        }
    }

    /**
     * Runs the action on the node after a delay. It runs later if the node is paused, and never if the node has
     * terminated.
     */
    private void scheduleOnNode(SwimNode node, long delayNanos, Runnable action) {
        if (node.isRunning) {
            cluster.network.scheduleTimer(node.name, delayNanos, action);
        }
    }
}
