package dev.muster.simulation.exploration;

import dev.muster.membership.downing.Phase;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.simulation.StateDigest;
import dev.muster.simulation.downing.BitMasks;
import dev.muster.simulation.downing.ClusterDaemonModel;
import dev.muster.simulation.downing.DowningWorld.DowningViolationException;
import dev.muster.simulation.downing.ExplorationScenario;
import dev.muster.simulation.downing.ExplorationScenario.Disturbance;
import dev.muster.simulation.downing.GossipModel;
import dev.muster.simulation.downing.LinkSets;
import dev.muster.simulation.downing.NodeTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * A small cluster that runs in deterministic rounds, so that disturbances are the only source of branching in an
 * exploration. In each round, the active nodes renew their leases over the open links, detect silent nodes, gossip, and
 * run the leader actions. Messages to a paused node are held until it resumes.
 */
final class ExploredCluster {
    final ExplorationScenario scenario;
    final NodeTable nodeTable;
    private final ExploredNode[] nodes;
    private final Queue<Envelope> inFlight = new ArrayDeque<>();
    private int openLinks;
    private int delayedLinks;
    private long nowNanos;
    private boolean isLeasePhaseDone;

    record Envelope(int from, int to, LeaseMessage message) {}

    ExploredCluster(ExplorationScenario scenario) {
        this.scenario = scenario;
        this.nodeTable = new NodeTable(scenario.nodes() + scenario.joiners(), 1);
        this.nodes = new ExploredNode[nodeTable.nodeCount];
        this.openLinks = (1 << (nodeTable.nodeCount * nodeTable.nodeCount)) - 1;
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            nodes[nodeIndex] = new ExploredNode(this, nodeIndex, new ClusterDaemonModel(nodeTable, nodeIndex, 2));
        }
        nodes[0].isRunning = true;
        nodes[0].daemon.formCluster();
        for (int nodeIndex = 1; nodeIndex < scenario.nodes(); nodeIndex++) {
            joinThroughFirstAcceptingMember(nodeIndex);
        }
    }

    private ExploredCluster(ExploredCluster from) {
        scenario = from.scenario;
        nodeTable = from.nodeTable;
        openLinks = from.openLinks;
        delayedLinks = from.delayedLinks;
        nowNanos = from.nowNanos;
        isLeasePhaseDone = from.isLeasePhaseDone;
        nodes = new ExploredNode[nodeTable.nodeCount];
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            nodes[nodeIndex] = from.nodes[nodeIndex].copyForCluster(this);
        }
    }

    ExploredCluster copy() {
        return new ExploredCluster(this);
    }

    // ---- disturbances

    /** Returns every fault or membership change that the model checker can inject in the current state. */
    List<Disturbance> possibleDisturbances() {
        List<Disturbance> all = new ArrayList<>();
        for (Disturbance.Kind kind : scenario.kinds()) {
            for (int target : possibleDisturbanceTargets(kind)) {
                all.add(new Disturbance(kind, target));
            }
        }
        return all;
    }

    private List<Integer> possibleDisturbanceTargets(Disturbance.Kind kind) {
        List<Integer> choices = new ArrayList<>();
        if (kind == Disturbance.Kind.LINKS) {
            choices.addAll(LinkSets.of(nodeTable.nodeCount, scenario.linkMode()));
            choices.remove((Integer) openLinks);
            return choices;
        }
        for (int from = 0; from < nodeTable.nodeCount; from++) {
            for (int to = 0; kind == Disturbance.Kind.DELAY && to < nodeTable.nodeCount; to++) {
                if (from != to) {
                    choices.add(from * nodeTable.nodeCount + to);
                }
            }
            if (kind != Disturbance.Kind.DELAY && canApplyDisturbance(kind, from)) {
                choices.add(from);
            }
        }
        return choices;
    }

    private boolean canApplyDisturbance(Disturbance.Kind kind, int nodeIndex) {
        return switch (kind) {
            case PAUSE -> isAlive(nodeIndex);
            case CRASH, LEAVE -> isAliveAndUnpaused(nodeIndex);
            case JOIN ->
                nodeIndex >= scenario.nodes() && !nodes[nodeIndex].isRunning && !nodes[nodeIndex].daemon.isMember();
            case LINKS, DELAY -> false;
        };
    }

    void applyDisturbance(Disturbance disturbance) {
        int target = disturbance.target();
        switch (disturbance.kind()) {
            case LINKS -> openLinks = target;
            case DELAY -> {
                delayedLinks ^= 1 << target;
                deliverBufferedMessagesTwice(target % nodeTable.nodeCount);
            }
            case PAUSE -> {
                nodes[target].isPaused = !nodes[target].isPaused;
                deliverBufferedMessagesTwice(target);
            }
            case CRASH -> nodes[target].isRunning = false;
            case LEAVE -> {
                nodes[target].daemon.markLeaving(target);
                nodes[target].notifyDowningIfGossipChanged();
            }
            case JOIN -> joinThroughFirstAcceptingMember(target);
        }
    }

    /**
     * Delivers the messages that were buffered for a node, unless it is still paused or their link is still delayed.
     * Each is delivered twice, to test the handling of duplicates.
     */
    private void deliverBufferedMessagesTwice(int nodeIndex) {
        List<Envelope> held = List.copyOf(nodes[nodeIndex].heldMessages);
        nodes[nodeIndex].heldMessages.clear();
        inFlight.addAll(held);
        inFlight.addAll(held);
        deliverInFlightMessages();
    }

    private void joinThroughFirstAcceptingMember(int nodeIndex) {
        for (int other = 0; other < nodeTable.nodeCount; other++) {
            if (other != nodeIndex
                    && isAliveAndUnpaused(other)
                    && isLinkOpen(nodeIndex, other)
                    && isLinkOpen(other, nodeIndex)
                    && nodes[other].daemon.tryAdmitJoiner(nodeIndex)) {
                nodes[nodeIndex].isRunning = true;
                nodes[nodeIndex].daemon.onWelcome(nodes[other].daemon.gossip());
                nodes[other].notifyDowningIfGossipChanged();
                nodes[nodeIndex].notifyDowningIfGossipChanged();
                return;
            }
        }
    }

    // Time advances in alternating phases of lease renewal and membership changes.

    /**
     * Advances the simulation by one phase and checks that no shard can have two owners. Calls alternate between
     * renewing leases and running Pekko's failure detection, gossip and leader actions.
     */
    void runNextLeaseOrMembershipPhase() {
        isLeasePhaseDone = !isLeasePhaseDone;
        if (isLeasePhaseDone) {
            advanceClockAndRenewLeases();
        } else {
            detectFailuresGossipAndRunLeaderActions();
        }
        checkSingleShardOwner();
    }

    private void advanceClockAndRenewLeases() {
        nowNanos += ExplorationScenario.ROUND_NANOS;
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            if (isAliveAndUnpaused(nodeIndex)) {
                nodes[nodeIndex].execute(nodes[nodeIndex].downing.tick(nowNanos));
                deliverInFlightMessages();
            }
        }
    }

    private void detectFailuresGossipAndRunLeaderActions() {
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            if (isAliveAndUnpaused(nodeIndex)) {
                nodes[nodeIndex].detectFailures();
            }
        }
        gossipAllPairs();
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            if (isAliveAndUnpaused(nodeIndex)) {
                runLeaderActions(nodeIndex);
            }
        }
    }

    private void gossipAllPairs() {
        for (int from = 0; from < nodeTable.nodeCount; from++) {
            for (int to = 0; to < nodeTable.nodeCount; to++) {
                if (from != to
                        && isAliveAndUnpaused(from)
                        && BitMasks.contains(nodes[from].daemon.gossipTargetsMask(), to)) {
                    exchangeGossip(from, to);
                }
            }
        }
    }

    private void exchangeGossip(int from, int to) {
        if (isLinkOpen(from, to) && isAliveAndUnpaused(to)) {
            boolean shouldReply = nodes[to].daemon.mergeGossipAndCheckReplyNeeded(from, nodes[from].daemon.gossip());
            nodes[to].notifyDowningIfGossipChanged();
            if (shouldReply && isLinkOpen(to, from) && BitMasks.contains(nodes[to].daemon.gossipTargetsMask(), from)) {
                nodes[from].daemon.mergeGossipAndCheckReplyNeeded(to, nodes[to].daemon.gossip());
                nodes[from].notifyDowningIfGossipChanged();
            }
        }
    }

    private void runLeaderActions(int nodeIndex) {
        ClusterDaemonModel daemon = nodes[nodeIndex].daemon;
        daemon.runLeaderActions();
        if (daemon.isExiting()
                && !daemon.isTerminated()
                && BitMasks.contains(daemon.gossip().seenByMask(), nodeIndex)) {
            BitMasks.forEach(daemon.terminateAndGetLeadersToNotify(), leader -> {
                if (isAliveAndUnpaused(leader) && isLinkOpen(nodeIndex, leader)) {
                    nodes[leader].daemon.onExitingConfirmed(nodeIndex);
                }
            });
        }
        if (!daemon.isTerminated()) {
            nodes[nodeIndex].notifyDowningIfGossipChanged();
        }
    }

    long nowNanos() {
        return nowNanos;
    }

    /** Queues a message for delivery, unless its link is cut. */
    void enqueueIfLinkOpen(Envelope envelope) {
        if (isLinkOpen(envelope.from(), envelope.to())) {
            inFlight.add(envelope);
        }
    }

    void deliverInFlightMessages() {
        for (Envelope envelope = inFlight.poll(); envelope != null; envelope = inFlight.poll()) {
            ExploredNode to = nodes[envelope.to()];
            if (to.isRunning && (to.isPaused || isLinkDelayed(envelope.from(), envelope.to()))) {
                Envelope newest = envelope;
                to.heldMessages.removeIf(old -> old.from() == newest.from()
                        && old.message().getClass() == newest.message().getClass());
                to.heldMessages.add(envelope);
            } else if (isAliveAndUnpaused(envelope.to())) {
                to.execute(to.downing.receive(nowNanos, nodeTable.nodeId(envelope.from()), envelope.message()));
            }
        }
    }

    // ---- invariants

    /**
     * Checks for split brain: once a coordinator may reassign a node's shards, that node must not hold a lease while
     * any member that could take them over holds one.
     */
    private void checkSingleShardOwner() {
        for (int oldOwner = 0; oldOwner < nodeTable.nodeCount; oldOwner++) {
            if (!hasLease(oldOwner)) {
                continue;
            }
            for (int coordinator = 0; coordinator < nodeTable.nodeCount; coordinator++) {
                GossipModel coordinatorGossip = nodes[coordinator].daemon.gossip();
                boolean isReassigned = coordinator != oldOwner
                        && isAlive(coordinator)
                        && nodes[coordinator].reassignableAtNanos[oldOwner] <= nowNanos
                        && BitMasks.contains(coordinatorGossip.memberMaskIn(Phase.UP, Phase.LEAVING), coordinator);
                for (int newOwner = 0; isReassigned && newOwner < nodeTable.nodeCount; newOwner++) {
                    if (newOwner != oldOwner && coordinatorGossip.isMember(newOwner) && hasLease(newOwner)) {
                        throw new DowningViolationException("nodes " + oldOwner + " and " + newOwner
                                + " both hold a lease, although the shards of node " + oldOwner
                                + " can be reassigned by node " + coordinator);
                    }
                }
            }
        }
    }

    boolean hasLease(int nodeIndex) {
        return isAlive(nodeIndex) && nodes[nodeIndex].downing.hasLease(nowNanos);
    }

    boolean isAlive(int nodeIndex) {
        return nodes[nodeIndex].isAlive();
    }

    boolean isAliveAndUnpaused(int nodeIndex) {
        return isAlive(nodeIndex) && !nodes[nodeIndex].isPaused;
    }

    private boolean isLinkDelayed(int from, int to) {
        return ((delayedLinks >>> (from * nodeTable.nodeCount + to)) & 1) != 0;
    }

    boolean isLinkOpen(int from, int to) {
        return (openLinks >>> (from * nodeTable.nodeCount + to) & 1) != 0;
    }

    // ---- hashing the state, so that the model checker can recognize visited states

    StateDigest.Value digest() {
        StateDigest digest = new StateDigest();
        long horizonNanos = (4 + scenario.stableRounds()) * ExplorationScenario.ROUND_NANOS;
        StateReflector reflector = new StateReflector(nowNanos, horizonNanos, digest);
        List<GossipModel> gossips = new ArrayList<>();
        digest.add(openLinks + ((long) delayedLinks << 32));
        digest.add(isLeasePhaseDone ? 1 : 0);
        for (ExploredNode node : nodes) {
            node.addToStateHash(digest, reflector, gossips);
        }
        GossipModel.addToStateHash(gossips, digest);
        return digest.value();
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int nodeIndex = 0; nodeIndex < nodeTable.nodeCount; nodeIndex++) {
            text.append("\n    ")
                    .append(nodeIndex)
                    .append(isAlive(nodeIndex) ? "" : " terminated")
                    .append(hasLease(nodeIndex) ? " leased " : " ")
                    .append(nodes[nodeIndex].daemon.gossip());
        }
        return text.toString();
    }
}
