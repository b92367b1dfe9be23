package dev.muster.simulation.membership;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.SwimCounter;
import dev.muster.membership.swim.SwimMessage;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks from the outside that nodes follow the SWIM and Lifeguard rules: what they send, when they suspect a node, and
 * how long a suspicion lasts. It keeps state for every gossip update, so it is used in random runs but not in large
 * experiments.
 */
final class ProtocolConformanceChecker implements SwimCluster.MemberStateObserver {
    /**
     * The minimum number of peers that a node needs for indirect probes. With fewer, it cannot distinguish a failed
     * target from its own isolation.
     */
    private static final int MIN_HELPERS = 2;

    private static final int PING_HISTORY_SIZE = 16;
    private static final int MAX_PROBE_PERIODS = 10;

    private final SwimCluster cluster;
    private final SwimSettings settings;
    private final int maxNodes;
    private final Map<SwimNode, NodeHistory> histories = new HashMap<>();
    private final Set<List<Object>> accusations = new HashSet<>();
    private final Set<List<Object>> unreachableVerdicts = new HashSet<>();
    /**
     * True while the network has no faults. A failed probe must then not worsen the prober's Lifeguard local health
     * score, as long as it has enough peers for indirect probes.
     */
    boolean isNetworkHealthy;

    /**
     * What the checker has recorded about one node: the updates and pings that it sent, and the suspicions that it
     * holds.
     */
    private static final class NodeHistory {
        final Map<MemberState, Integer> transmissions = new HashMap<>();
        final Map<NodeId, Deque<Long>> pingTimesNanos = new HashMap<>();
        final Map<NodeId, ObservedSuspicion> suspicions = new HashMap<>();
        /**
         * The other nodes that this node sees as alive or suspect. It is updated after each member state change,
         * because one message or tick can cause several.
         */
        final Set<NodeId> reachable = new HashSet<>();

        final List<NodeId> probed = new ArrayList<>();
        long lastReceivedNanos;
        long verdicts;
        /**
         * A lower bound on the number of peers that this node saw as reachable when it handled its last message or
         * tick.
         */
        int minReachableOthers;

        int currentReachableOthers;
        long changedNanos;
    }

    /**
     * A suspicion that a node currently holds. {@code expectedConfirmations} is the number of confirmations that
     * reduces the timeout to its minimum. It is lower than usual when the other nodes are suspects themselves.
     */
    private record ObservedSuspicion(
            long incarnation, long sinceNanos, long minTimeoutNanos, int expectedConfirmations) {
        ObservedSuspicion withMaxExpectedConfirmations(int confirmations) {
            return new ObservedSuspicion(
                    incarnation, sinceNanos, minTimeoutNanos, Math.min(expectedConfirmations, confirmations));
        }
    }

    /** Creates a checker for a cluster that never has more than {@code maxNodes} nodes at a time. */
    ProtocolConformanceChecker(SwimCluster cluster, SwimSettings settings, int maxNodes) {
        this.cluster = cluster;
        this.settings = settings;
        this.maxNodes = maxNodes;
    }

    private NodeHistory getOrCreateHistory(SwimNode node) {
        return histories.computeIfAbsent(node, unknown -> new NodeHistory());
    }

    void recordPacketReceiveTime(SwimNode node) {
        getOrCreateHistory(node).lastReceivedNanos = cluster.network.nowNanos();
    }

    // ---- sent packets

    void checkAndRecordSentPacket(SwimNode from, NodeId to, Packet packet) {
        NodeHistory history = getOrCreateHistory(from);
        NodeId target = indirectProbeTargetOrPlaceholder(packet.message());
        for (MemberState state : packet.gossip()) {
            if (!state.status().isFinal() && !isAlwaysPiggybacked(state.node(), from.id, to, target)) {
                checkRetransmitLimit(from, history, state);
            }
        }
        if (packet.message() instanceof SwimMessage.Ping) {
            checkPingCarriesSuspicion(from, history, to, packet);
            Deque<Long> asked = history.pingTimesNanos.computeIfAbsent(to, first -> new ArrayDeque<>());
            asked.addFirst(cluster.network.nowNanos());
            if (asked.size() > PING_HISTORY_SIZE) {
                asked.removeLast();
            }
            history.probed.add(to);
        }
    }

    private static NodeId indirectProbeTargetOrPlaceholder(SwimMessage message) {
        if (message instanceof SwimMessage.IndirectPing ping) {
            return ping.target();
        }
        return message instanceof SwimMessage.WitnessRequest request ? request.target() : new NodeId("nobody", 1, 1);
    }

    /**
     * Returns whether the update is about the sender, the recipient or the probe target. Such updates are piggybacked
     * regardless of their transmit count.
     */
    private static boolean isAlwaysPiggybacked(NodeId subject, NodeId from, NodeId to, NodeId target) {
        return subject.equals(from) || subject.contactPoint().equals(to.contactPoint()) || subject.equals(target);
    }

    /** Checks that a node sends each update at most {@code ceil(lambda * ceil(ln(n + 1)))} times (SWIM section 4.1). */
    private void checkRetransmitLimit(SwimNode from, NodeHistory history, MemberState state) {
        double max = Math.ceil(settings.gossip().retransmits() * Math.ceil(Math.log(maxNodes + 1.0)));
        int sent = history.transmissions.merge(state, 1, Integer::sum);
        SwimInvariants.require(sent <= max, () -> from + " sent " + state + " " + sent + " times");
    }

    /** Checks that a ping to a suspect includes the suspicion (Lifeguard section IV.C). */
    private void checkPingCarriesSuspicion(SwimNode from, NodeHistory history, NodeId to, Packet packet) {
        ObservedSuspicion suspicion = history.suspicions.get(to);
        boolean isOld = suspicion != null && suspicion.sinceNanos < cluster.network.nowNanos();
        if (isOld
                && from.swim
                        .find(to)
                        .map(state -> state.status() == Status.SUSPECT)
                        .orElse(false)) {
            boolean carriesSuspicion = packet.gossip().stream()
                    .anyMatch(state -> state.node().equals(to) && state.status() == Status.SUSPECT);
            SwimInvariants.require(
                    carriesSuspicion, () -> from + " pinged the suspect " + to + " without including the suspicion");
        }
    }

    // ---- member state changes

    @Override
    public void onMemberChanged(SwimNode observer, Optional<MemberState> before, MemberState after) {
        NodeHistory history = getOrCreateHistory(observer);
        updateReachablePeerLowerBound(observer, history);
        boolean isReachable = after.status() == Status.ALIVE || after.status() == Status.SUSPECT;
        if (isReachable && !after.node().equals(observer.id)) {
            history.reachable.add(after.node());
        } else {
            history.reachable.remove(after.node());
        }
        if (after.status() == Status.SUSPECT) {
            checkAndRecordSuspicion(observer, history, before, after);
        } else if (after.status() == Status.UNREACHABLE) {
            boolean isNew = before.map(previous ->
                            previous.status() != Status.UNREACHABLE || previous.incarnation() != after.incarnation())
                    .orElse(true);
            if (isNew) {
                checkUnreachableStatusIsJustified(observer, history, after);
            }
        }
        if (after.status() != Status.SUSPECT) {
            history.suspicions.remove(after.node());
        }
    }

    /**
     * Updates the lower bound on the number of peers that the node sees as reachable. The exact number at the time of a
     * change is unknown, because changes are reported only after a whole message or tick has been processed.
     */
    private void updateReachablePeerLowerBound(SwimNode observer, NodeHistory history) {
        int now = observer.swim.reachableCount();
        boolean isSameInstant = history.changedNanos == cluster.network.nowNanos();
        history.minReachableOthers = isSameInstant
                ? Math.min(history.minReachableOthers, now)
                : Math.min(history.currentReachableOthers, now);
        history.currentReachableOthers = now;
        history.changedNanos = cluster.network.nowNanos();
    }

    private void checkAndRecordSuspicion(
            SwimNode observer, NodeHistory history, Optional<MemberState> before, MemberState after) {
        long own = observer.id.uid();
        for (long suspectingUid : after.suspectingNodes().uids()) {
            List<Object> accusation = List.of(suspectingUid, after.node(), after.incarnation());
            boolean isOwn = suspectingUid == own;
            if (isOwn && accusations.add(accusation)) {
                checkSuspicionIsJustified(observer, history, after);
            }
            SwimInvariants.require(
                    accusations.contains(accusation),
                    () -> observer + " holds " + after + ", but node " + Long.toHexString(suspectingUid)
                            + " never raised that suspicion");
        }
        boolean isNew = before.map(previous ->
                        previous.status() != Status.SUSPECT || previous.incarnation() != after.incarnation())
                .orElse(true);
        if (isNew) {
            history.suspicions.put(
                    after.node(),
                    new ObservedSuspicion(
                            after.incarnation(),
                            cluster.network.nowNanos(),
                            observer.swim.minSuspicionTimeout().toNanos(),
                            history.minReachableOthers + 1 - 2
                                            >= settings.suspicion().confirmations()
                                    ? settings.suspicion().confirmations()
                                    : 0));
            int possibleConfirmers = Math.max(1, history.reachable.size() - history.suspicions.size());
            history.suspicions.replaceAll(
                    (suspect, suspicion) -> suspicion.withMaxExpectedConfirmations(possibleConfirmers));
        }
    }

    /**
     * Checks a new suspicion by a node that has enough peers for indirect probes. The node must have received some
     * packet since its ping, because it might otherwise be the isolated one. While the network has no faults, its
     * Lifeguard local health score must also still be 0.
     */
    private void checkSuspicionIsJustified(SwimNode observer, NodeHistory history, MemberState after) {
        long asked = findProbeStartNanos(history, after.node());
        long helpers = observer.aliveMembers().size() - 1L;
        boolean hasEnoughHelpers = helpers >= MIN_HELPERS;
        SwimInvariants.require(
                !hasEnoughHelpers || history.lastReceivedNanos >= asked,
                () -> observer + " suspected " + after + " although it had received no packet since its ping");
        SwimInvariants.require(
                !isNetworkHealthy || !hasEnoughHelpers || observer.swim.localHealth() == 0,
                () -> observer + " worsened its local health when " + after.node()
                        + " did not reply, although its helpers are healthy: " + observer.swim.localHealth());
    }

    /**
     * Returns when the node sent the ping that started its just-failed probe of {@code target}. A probe takes one to
     * nine protocol periods, depending on the node's Lifeguard local health score.
     */
    private long findProbeStartNanos(NodeHistory history, NodeId target) {
        long now = cluster.network.nowNanos();
        long period = settings.probe().interval().toNanos();
        return history.pingTimesNanos.getOrDefault(target, new ArrayDeque<>()).stream()
                .filter(asked -> now - asked >= period && now - asked <= MAX_PROBE_PERIODS * period)
                .min(Long::compare)
                .orElse(Long.MIN_VALUE);
    }

    /**
     * Checks a member's change to unreachable. If the observer learned of it by gossip, some node must have declared
     * it. If the observer declared it itself, Lifeguard's suspicion timeout must have elapsed.
     */
    private void checkUnreachableStatusIsJustified(SwimNode observer, NodeHistory history, MemberState after) {
        List<Object> verdict = List.of(after.node(), after.incarnation());
        boolean isOwn = observer.swim.count(SwimCounter.CONVICTIONS) > history.verdicts;
        if (!isOwn) {
            SwimInvariants.require(
                    unreachableVerdicts.contains(verdict),
                    () -> observer + " holds " + after + ", but no node has declared it unreachable");
            return;
        }
        history.verdicts++;
        unreachableVerdicts.add(verdict);
        ObservedSuspicion suspicion = history.suspicions.get(after.node());
        SwimInvariants.require(
                suspicion != null, () -> observer + " marked " + after + " unreachable without a suspicion");
        if (suspicion != null) {
            long elapsedNanos = cluster.network.nowNanos() - suspicion.sinceNanos;
            long requiredNanos =
                    suspicionTimeoutNanos(suspicion, after.suspectingNodes().size() - 1);
            SwimInvariants.require(
                    elapsedNanos >= requiredNanos - SwimCluster.MILLISECOND,
                    () -> observer + " marked " + after + " unreachable after " + elapsedNanos / 1e9 + " s rather than "
                            + requiredNanos / 1e9);
        }
    }

    /** Computes the suspicion timeout as in Lifeguard section IV.B. */
    private long suspicionTimeoutNanos(ObservedSuspicion suspicion, int confirmations) {
        if (suspicion.expectedConfirmations == 0) {
            return suspicion.minTimeoutNanos;
        }
        double min = suspicion.minTimeoutNanos;
        double max = min * settings.suspicion().factor();
        double fraction = Math.log(confirmations + 1.0) / Math.log(suspicion.expectedConfirmations + 1.0);
        return (long) Math.max(min, max - (max - min) * fraction);
    }

    // ---- probe order

    /**
     * Clears the recorded sequence of probe targets of every node, so that the next check of the probe order covers
     * only later probes.
     */
    void clearRecordedProbeTargets() {
        histories.values().forEach(history -> history.probed.clear());
    }

    /**
     * Checks the probes since {@link #clearRecordedProbeTargets}, in a cluster without faults whose nodes are all
     * alive. With m other nodes, two probes of the same target must be at most {@code 2m - 1} probes apart, and at
     * least one node must reshuffle its order (SWIM section 4.3).
     */
    void checkProbeOrderIsFairAndShuffled(List<SwimNode> nodes) {
        int others = nodes.size() - 1;
        Set<NodeId> alive = new HashSet<>();
        nodes.forEach(node -> alive.add(node.id));
        boolean allRepeat = others >= 3;
        for (SwimNode node : nodes) {
            List<NodeId> probed = new ArrayList<>(getOrCreateHistory(node).probed);
            probed.removeIf(target -> !alive.contains(target));
            checkEachPeerIsProbedOftenEnough(node, probed, others);
            allRepeat &= repeatsSameOrder(probed, others);
        }
        boolean isOneOrder = allRepeat;
        SwimInvariants.require(!isOneOrder, () -> "every node repeats the same probe order in every round");
    }

    private static void checkEachPeerIsProbedOftenEnough(SwimNode node, List<NodeId> probed, int others) {
        Map<NodeId, Integer> last = new HashMap<>();
        for (int at = 0; at < probed.size(); at++) {
            NodeId target = probed.get(at);
            int gap = at - last.getOrDefault(target, -1);
            SwimInvariants.require(
                    gap <= 2 * others - 1, () -> node + " probed " + target + " only after " + gap + " probes");
            last.put(target, at);
        }
    }

    private static boolean repeatsSameOrder(List<NodeId> probed, int others) {
        if (probed.size() < 2 * others) {
            return false;
        }
        for (int at = others; at < probed.size(); at++) {
            if (!probed.get(at).equals(probed.get(at - others))) {
                return false;
            }
        }
        return true;
    }
}
