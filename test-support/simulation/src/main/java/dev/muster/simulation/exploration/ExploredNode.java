package dev.muster.simulation.exploration;

import dev.muster.membership.NodeId;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.resolver.DowningOutput;
import dev.muster.membership.resolver.DowningStateMachine;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import dev.muster.simulation.StateDigest;
import dev.muster.simulation.downing.BitMasks;
import dev.muster.simulation.downing.ClusterDaemonModel;
import dev.muster.simulation.downing.ClusterViews;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import dev.muster.simulation.downing.GossipModel;
import dev.muster.simulation.downing.NodeTable;
import dev.muster.simulation.downing.SimulatedDowningHandler;
import dev.muster.simulation.exploration.ExploredCluster.Envelope;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One node of a {@link ExploredCluster}. It consists of the production downing state machine, a model of Pekko Cluster,
 * and a simple failure detector.
 */
final class ExploredNode implements SimulatedDowningHandler {
    final ClusterDaemonModel daemon;
    final DowningStateMachine downing;
    /** For each other node, the time from which this node would reassign that node's shards. */
    final long[] reassignableAtNanos;

    final List<Envelope> heldMessages = new ArrayList<>();
    boolean isRunning;
    boolean isPaused;

    private final ExploredCluster cluster;
    private final NodeTable nodeTable;
    private final int nodeIndex;
    private final int[] silentRounds;
    private GossipModel reportedGossip;
    private long fencedNodes;

    ExploredNode(ExploredCluster cluster, int nodeIndex, ClusterDaemonModel daemon) {
        this.cluster = cluster;
        this.nodeTable = cluster.nodeTable;
        this.nodeIndex = nodeIndex;
        this.daemon = daemon;
        this.downing = new DowningStateMachine(
                nodeTable.nodeId(nodeIndex),
                cluster.scenario.settings(),
                0,
                new PlantedFaults(cluster.scenario.disabledRules()));
        this.reportedGossip = daemon.gossip();
        this.silentRounds = new int[nodeTable.nodeCount];
        this.reassignableAtNanos = new long[nodeTable.nodeCount];
        Arrays.fill(reassignableAtNanos, Long.MAX_VALUE);
    }

    ExploredNode copyForCluster(ExploredCluster other) {
        ExploredNode node = new ExploredNode(other, nodeIndex, daemon.copy());
        StateReflector.copy(downing, node.downing);
        node.reportedGossip = reportedGossip;
        node.isRunning = isRunning;
        node.isPaused = isPaused;
        node.fencedNodes = fencedNodes;
        System.arraycopy(silentRounds, 0, node.silentRounds, 0, nodeTable.nodeCount);
        System.arraycopy(reassignableAtNanos, 0, node.reassignableAtNanos, 0, nodeTable.nodeCount);
        node.heldMessages.addAll(heldMessages);
        return node;
    }

    boolean isAlive() {
        return isRunning && !daemon.isTerminated();
    }

    /**
     * Marks other nodes as unreachable in this node's gossip if they have not responded for too many simulation rounds,
     * or have been fenced so that they can no longer hold a lease.
     */
    void detectFailures() {
        int detectionRounds = cluster.scenario.detectionRounds();
        long unavailable = 0;
        for (int other = 0; other < nodeTable.nodeCount; other++) {
            boolean isHeard = cluster.isAliveAndUnpaused(other)
                    && cluster.isLinkOpen(nodeIndex, other)
                    && cluster.isLinkOpen(other, nodeIndex);
            silentRounds[other] = isHeard ? 0 : Math.min(detectionRounds + 1, silentRounds[other] + 1);
            unavailable |= silentRounds[other] > detectionRounds ? BitMasks.of(other) : 0;
        }
        fencedNodes &= daemon.gossip().members();
        daemon.updateReachability(unavailable | fencedNodes);
        notifyDowningIfGossipChanged();
    }

    /** Passes a new cluster view to the downing state machine if the gossip has changed. */
    void notifyDowningIfGossipChanged() {
        GossipModel next = daemon.gossip();
        if (next.equalsIgnoringVersions(reportedGossip)) {
            return;
        }
        BitMasks.forEach(
                reportedGossip.members() & ~next.members(),
                removed -> reassignableAtNanos[removed] = cluster.nowNanos());
        reportedGossip = next;
        long unreachable = next.unreachableFromAny(next.members());
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        BitMasks.forEach(
                next.members(),
                other -> statuses.put(
                        nodeTable.nodeId(other),
                        BitMasks.contains(unreachable, other) ? Status.UNREACHABLE : Status.ALIVE));
        execute(downing.onViewChanged(
                cluster.nowNanos(), ClusterViews.fromGossip(nodeTable, next, statuses, Isolation.CONNECTED)));
        cluster.deliverInFlightMessages();
    }

    void execute(List<DowningOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
    }

    @Override
    public void onSend(DowningOutput.Send output) {
        cluster.enqueueIfLinkOpen(new Envelope(nodeIndex, nodeTable.indexOf(output.to()), output.message()));
    }

    @Override
    public void onProbePort(DowningOutput.ProbePort output) {
        int other = nodeTable.indexOf(output.node());
        boolean isConnected = cluster.isLinkOpen(nodeIndex, other) && cluster.isLinkOpen(other, nodeIndex);
        PortStatus portStatus = !isConnected
                ? PortStatus.INCONCLUSIVE
                : cluster.isAlive(other) ? PortStatus.OPEN : PortStatus.REFUSED_DIRECTLY;
        execute(downing.onPortProbed(cluster.nowNanos(), output.node(), portStatus));
    }

    @Override
    public void onRemovedUnfenced(DowningOutput.RemovedUnfenced output) {
        reassignableAtNanos[nodeTable.indexOf(output.node())] = output.expiryNanos();
    }

    @Override
    public void onFenced(DowningOutput.Fenced output) {
        fencedNodes |= BitMasks.of(nodeTable.indexOf(output.node()));
        if (cluster.hasLease(nodeTable.indexOf(output.node()))) {
            throw new DowningViolationException(
                    output.node() + " was fenced by node " + nodeIndex + " while it holds a lease");
        }
    }

    @Override
    public void onDown(DowningOutput.Down output) {
        output.decision().victims().forEach(victim -> daemon.markDown(nodeTable.indexOf(victim)));
        notifyDowningIfGossipChanged();
    }

    @Override
    public void onReadRecord(DowningOutput.ReadRecord output) {
        throw new AssertionError("explorations do not simulate a store");
    }

    @Override
    public void onWriteRecord(DowningOutput.WriteRecord output) {
        throw new AssertionError("explorations do not simulate a store");
    }

    /**
     * Adds this node's state to the hash with which the model checker recognizes visited states. Its membership gossip
     * is not hashed here but appended to {@code gossips}, because versions are hashed relative to those of all other
     * nodes.
     */
    void addToStateHash(StateDigest digest, StateReflector reflector, List<GossipModel> gossips) {
        digest.add((isAlive() ? 1 : 0) + (isPaused ? 2 : 0) + (daemon.isMember() ? 4 : 0));
        if (isAlive()) {
            reflector.hashStateMachine(
                    downing, heldMessages.stream().map(Envelope::message).toList());
            digest.add(fencedNodes);
            daemon.addToStateHash(digest);
            gossips.add(daemon.gossip());
            gossips.add(reportedGossip);
            for (int other = 0; other < nodeTable.nodeCount; other++) {
                digest.add(silentRounds[other]);
                long reassignableAt = reassignableAtNanos[other];
                digest.add(reassignableAt == Long.MAX_VALUE ? -1 : Math.max(reassignableAt - cluster.nowNanos(), 0));
            }
            heldMessages.forEach(envelope -> digest.add(envelope.from()));
        }
    }
}
