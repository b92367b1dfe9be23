package dev.muster.simulation.membership;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.Swim.CollectionSizes;
import dev.muster.membership.swim.SwimMessage;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.swim.SwimOutput.Link;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the invariants that must hold throughout every SWIM simulation. If the run enables it, it also checks that no
 * healthy node is declared unreachable. A violation ends the run with {@link InvariantViolationException}.
 */
final class SwimInvariants implements SwimCluster.MemberStateObserver {
    private static final long MAX_TICK_DELAY_NANOS = 10 * SwimCluster.SECOND;
    private static final int MAX_PACKET_BYTES = 1_400;

    private final SwimCluster cluster;
    private final Set<List<NodeId>> observedRemovals = new HashSet<>();
    private final Set<NodeId> removedNodes = new HashSet<>();
    private final Set<List<Object>> exemptVerdicts = new HashSet<>();
    final Set<List<String>> linksReported = new HashSet<>();
    final Set<String> exemptHosts = new TreeSet<>();
    final List<String> falsePositives = new ArrayList<>();
    /**
     * The optional checker that verifies that probes, suspicions and gossip follow the SWIM and Lifeguard rules, or
     * null if this run does not use it.
     */
    @Nullable
    ProtocolConformanceChecker conformanceChecker;
    /** Called when a node learns that it has itself been removed from the cluster. */
    Consumer<SwimNode> expulsionListener = node -> {};

    boolean forbidsFalsePositives;
    long linksDown;
    long isolations;
    long confirmations;
    long replacements;
    long expulsions;

    SwimInvariants(SwimCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Records that the cluster has decided to remove the node, so that others may mark it removed even while it is
     * running.
     */
    void markRemoved(NodeId node) {
        removedNodes.add(node);
    }

    boolean isRemoved(NodeId node) {
        return removedNodes.contains(node);
    }

    @Override
    public void onMemberChanged(SwimNode observer, Optional<MemberState> before, MemberState after) {
        checkRemovedNeverReturns(observer, after);
        if (before.isPresent()) {
            checkStateIsMonotonic(observer, before.get(), after);
        } else {
            checkFirstStateIsAlive(observer, after);
        }
        checkStateWasPublishedByMemberItself(observer, after);
        if (after.status() == Status.REMOVED) {
            checkLiveNodeIsNotRemoved(observer, after);
        }
        if (after.status() == Status.UNREACHABLE
                && before.map(held -> held.status() != Status.UNREACHABLE).orElse(true)) {
            recordAndCheckFalsePositive(observer, after);
        }
        if (after.status() == Status.SUSPECT && after.suspectingNodes().size() > 1) {
            confirmations++;
        }
    }

    private void checkRemovedNeverReturns(SwimNode observer, MemberState after) {
        List<NodeId> observation = List.of(observer.id, after.node());
        if (after.status().isFinal()) {
            observedRemovals.add(observation);
        } else {
            require(
                    !observedRemovals.contains(observation),
                    () -> observer + " had removed " + after.node() + " but now holds it as " + after.status());
        }
    }

    /**
     * Checks that member states only move up the semilattice: the incarnation never decreases, and a suspicion is never
     * withdrawn within one incarnation.
     */
    private static void checkStateIsMonotonic(SwimNode observer, MemberState before, MemberState after) {
        require(
                after.incarnation() >= before.incarnation(),
                () -> observer + " lowered the incarnation from " + before + " to " + after);
        require(
                after.equals(before.merge(after)),
                () -> observer + " replaced " + before + " with " + after + ", which does not supersede it");
    }

    /** Checks that a node first learns of another node as alive. Suspicions about unknown nodes must be ignored. */
    private static void checkFirstStateIsAlive(SwimNode observer, MemberState after) {
        require(
                after.status() == Status.ALIVE,
                () -> observer + " accepted " + after + " as the first state of an unknown node");
    }

    /**
     * Checks that only a node itself raises its incarnation, announces that it is leaving, and changes its metadata.
     */
    private void checkStateWasPublishedByMemberItself(SwimNode observer, MemberState after) {
        SwimNode owner = cluster.find(after.node());
        if (owner == null) {
            return;
        }
        require(
                after.incarnation() <= owner.swim.incarnation(),
                () -> observer + " holds " + after + ", but that node has not reached this incarnation");
        MemberState own = owner.swim.find(owner.id).orElseThrow();
        require(
                !after.isLeaving() || own.isLeaving(),
                () -> observer + " holds " + owner + " as leaving, but that node is not leaving");
        long version = after.metadata().version();
        require(
                version < own.metadata().version() || after.metadata().equals(own.metadata()),
                () -> observer + " holds the metadata " + after.metadata() + " for " + owner
                        + ", whose own metadata is " + own.metadata());
    }

    private void checkLiveNodeIsNotRemoved(SwimNode observer, MemberState after) {
        SwimNode owner = cluster.find(after.node());
        boolean isLive = owner != null && owner.isRunning && !removedNodes.contains(after.node());
        require(!isLive, () -> observer + " has removed " + after.node() + ", which is still running");
        replacements++;
    }

    private void recordAndCheckFalsePositive(SwimNode observer, MemberState after) {
        SwimNode owner = cluster.find(after.node());
        if (owner != null
                && owner.isRunning
                && !removedNodes.contains(owner.id)
                && !removedNodes.contains(observer.id)
                && !isExemptFromFalsePositiveCheck(owner, after)) {
            falsePositives.add(observer.name);
            require(
                    !forbidsFalsePositives,
                    () -> observer + " declared the healthy node " + owner + " unreachable, suspected by "
                            + after.suspectingNodes() + " at incarnation " + after.incarnation());
        }
    }

    /**
     * Returns whether declaring this running node unreachable is not a false positive, because the node was under an
     * injected fault, such as a pause, when this incarnation was declared unreachable. The exemption lasts, because
     * gossip can deliver the declaration to other faulty nodes much later.
     */
    private boolean isExemptFromFalsePositiveCheck(SwimNode owner, MemberState after) {
        List<Object> verdict = List.of(after.node(), after.incarnation());
        if (exemptHosts.contains(owner.name)) {
            exemptVerdicts.add(verdict);
        }
        return exemptVerdicts.contains(verdict);
    }

    void checkAndCountSentPacket(SwimNode from, NodeId to, Packet packet, int bytes) {
        boolean isExchange = packet.message() instanceof SwimMessage.BucketChecksums
                || packet.message() instanceof SwimMessage.BucketStates;
        require(
                isExchange || bytes <= MAX_PACKET_BYTES,
                () -> from + " sent " + bytes + " bytes in one "
                        + packet.message().getClass().getSimpleName());
        if (isExchange) {
            from.exchangePacketsSent++;
            from.exchangeBytesSent += bytes + 28;
        } else {
            from.packetsSent++;
            from.bytesSent += bytes + 28;
        }
        if (conformanceChecker != null) {
            conformanceChecker.checkAndRecordSentPacket(from, to, packet);
        }
    }

    void notifyCheckerOfReceivedPacket(SwimNode node) {
        if (conformanceChecker != null) {
            conformanceChecker.recordPacketReceiveTime(node);
        }
    }

    void recordIfLinkDown(SwimNode observer, SwimOutput.LinkChanged change) {
        if (change.link() == Link.DOWN) {
            linksDown++;
            linksReported.add(List.of(observer.name, change.peer().host()));
        }
    }

    void countIsolationChange() {
        isolations++;
    }

    void checkAndReportExpulsion(SwimNode observer, MemberState state) {
        require(
                removedNodes.contains(observer.id),
                () -> observer + " was expelled by " + state + " although it was never removed");
        expulsions++;
        expulsionListener.accept(observer);
    }

    /**
     * Checks, after a node has handled a message or tick, that its collections stay proportional to the cluster size
     * and that its next tick is at most ten seconds away.
     */
    void checkResourceBounds(SwimNode node) {
        CollectionSizes sizes = node.swim.collectionSizes();
        int nodeCount = cluster.startedNodeCount();
        require(
                sizes.members() < nodeCount
                        && sizes.peers() <= sizes.members()
                        && sizes.updates() <= nodeCount
                        && sizes.tombstones() < nodeCount
                        && sizes.unknownNodes() < nodeCount,
                () -> node + " holds more entries than " + nodeCount + " nodes can account for: " + sizes);
        require(
                node.swim.nextTickNanos() - cluster.network.nowNanos() <= MAX_TICK_DELAY_NANOS,
                () -> node + " has scheduled its next tick too late, in "
                        + (node.swim.nextTickNanos() - cluster.network.nowNanos()) + " ns");
    }

    static void require(boolean condition, Supplier<String> message) {
        if (!condition) {
            throw new InvariantViolationException(message.get());
        }
    }
}
