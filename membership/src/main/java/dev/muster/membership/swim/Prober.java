package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.LiveClock.Instants;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimOutput.Link;
import dev.muster.membership.swim.SwimState.Peer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the probe cycle of SWIM (section 3.1), with the nacks and local health of Lifeguard (section IV.A).
 *
 * <p>In each protocol period, this node pings one member. If no ack arrives within the probe timeout, it asks several
 * helpers to ping the target. If there is still no ack at the end of the period, the target becomes a suspect.
 *
 * <pre>
 * ping --ack--&gt; success
 *   | probe timeout
 *   v
 * indirect pings --ack from the target or a helper--&gt; success
 *   | end of the protocol period
 *   v
 * target is suspected, unless the probe is void
 * </pre>
 *
 * <p>A probe is <em>void</em>, and has no result, if this node stalled or received no packets at all while it was in
 * flight, because the fault is then probably local. At most one regular probe is in flight at a time. In addition, this
 * class sends <em>witness probes</em>, which other nodes request to get their suspicions confirmed quickly. Not thread
 * safe.
 */
final class Prober {
    /** The maximum number of witness probes in flight. */
    static final int MAX_WITNESS_PROBES = 4;
    /**
     * If at least this many responses were expected and no packet arrived at all, the fault is more likely at this node
     * than at the target.
     */
    static final int MIN_EXPECTED_RESPONSES_TO_VOID = 3;

    private static final int ROUNDS_PER_UNREACHABLE_PROBE = 8;

    private enum AckKind {
        NONE,
        INDIRECT,
        DIRECT
    }

    private static final class Probe {
        final long sequence;
        final NodeId target;
        final long incarnation;
        final long sentNanos;
        final long directDeadlineNanos;
        final long deadlineNanos;
        final long packetCountAtStart;
        final boolean wasUnreachable;
        final Set<NodeId> helpers = new LinkedHashSet<>();
        final Set<NodeId> nackSenders = new LinkedHashSet<>();
        boolean hasAskedHelpers;
        boolean isStalled;
        AckKind ackKind = AckKind.NONE;

        Probe(
                long sequence,
                MemberState target,
                long sentNanos,
                long timeoutNanos,
                long periodNanos,
                long packetCountAtStart) {
            this.sequence = sequence;
            this.target = target.node();
            this.incarnation = target.incarnation();
            this.sentNanos = sentNanos;
            this.directDeadlineNanos = sentNanos + timeoutNanos;
            this.deadlineNanos = sentNanos + periodNanos;
            this.packetCountAtStart = packetCountAtStart;
            this.wasUnreachable = target.status() == Status.UNREACHABLE;
        }
    }

    private record WitnessProbe(
            NodeId target, long incarnation, long sentNanos, long deadlineNanos, long packetCountAtStart) {}

    final IndirectProber indirectProber;

    private final SwimState state;
    private final ProbeOrder probeOrder;
    private final Map<Long, WitnessProbe> witnessProbes = new LinkedHashMap<>();
    private final MemberStateUpdater updater;
    private @Nullable Probe currentProbe;
    private @Nullable NodeId retryTarget;
    private long nextProbeNanos;

    Prober(SwimState state, MemberStateUpdater updater, long nowNanos) {
        this.state = state;
        this.updater = updater;
        this.indirectProber = new IndirectProber(state);
        this.probeOrder = new ProbeOrder(state.random);
        this.nextProbeNanos = nowNanos + state.random.nextLong(state.protocolPeriodNanos);
    }

    void addTarget(NodeId node) {
        probeOrder.add(node);
    }

    /** Voids all probes in flight, because this process stalled and may have missed their acks. */
    void onStall() {
        if (currentProbe != null) {
            currentProbe.isStalled = true;
        }
        if (state.isEnabled(SwimRule.VOID_PROBES)) {
            witnessProbes.clear();
        }
    }

    void tick(long nowNanos) {
        if (currentProbe != null) {
            checkProbeDeadlines(nowNanos, currentProbe);
        }
        if (currentProbe == null && nowNanos - nextProbeNanos >= 0) {
            startProbe(nowNanos);
        }
        indirectProber.tick(nowNanos);
        if (!witnessProbes.isEmpty()) {
            expireWitnessProbes(nowNanos);
        }
    }

    long nextTickNanos() {
        long next = nextProbeNanos;
        if (currentProbe != null) {
            boolean awaitsDirectAck = !currentProbe.hasAskedHelpers && currentProbe.ackKind == AckKind.NONE;
            next = awaitsDirectAck ? currentProbe.directDeadlineNanos : currentProbe.deadlineNanos;
        }
        next = indirectProber.nextTickNanos(next);
        for (WitnessProbe witnessProbe : witnessProbes.values()) {
            next = Instants.earlier(next, witnessProbe.deadlineNanos());
        }
        return next;
    }

    private void startProbe(long nowNanos) {
        long periodNanos = state.health.scale(state.protocolPeriodNanos);
        nextProbeNanos = nowNanos + periodNanos;
        MemberState target = nextTarget();
        if (state.table.reachableCount() == 0) {
            state.improveHealth();
        }
        if (target == null) {
            return;
        }
        long baseTimeoutNanos = state.probeTimeoutNanos(target.node());
        long timeoutNanos = state.health.scale(baseTimeoutNanos);
        Probe started = new Probe(
                state.random.nextLong(), target, nowNanos, timeoutNanos, periodNanos, state.clock.packetCount());
        currentProbe = started;
        state.increment(SwimCounter.PROBES);
        state.getOrCreatePeer(target.node())
                .suspicionLevel
                .recordPing(nowNanos, state.health.score(), baseTimeoutNanos);
        state.send(target.node(), new SwimMessage.Ping(started.sequence, target.node()));
    }

    /**
     * Returns the next member to probe, or null if there is none. Unreachable members are probed only in every eighth
     * round, unless no member is reachable.
     */
    private @Nullable MemberState nextTarget() {
        if (retryTarget != null) {
            MemberState repeated = state.table.find(retryTarget);
            retryTarget = null;
            if (repeated != null) {
                return repeated;
            }
        }
        NodeId next = probeOrder.nextTarget(
                node -> state.table.find(node) != null,
                node -> isDueThisRound(state.table.find(node)),
                state.isEnabled(SwimRule.RESHUFFLE));
        return next == null ? null : state.table.find(next);
    }

    private boolean isDueThisRound(@Nullable MemberState memberState) {
        if (memberState == null || memberState.status() != Status.UNREACHABLE) {
            return true;
        }
        return (memberState.node().uid() + probeOrder.round()) % ROUNDS_PER_UNREACHABLE_PROBE == 0
                || state.table.reachableCount() == 0;
    }

    private void checkProbeDeadlines(long nowNanos, Probe probe) {
        if (probe.ackKind == AckKind.NONE && !probe.hasAskedHelpers && nowNanos - probe.directDeadlineNanos >= 0) {
            if (nowNanos - probe.deadlineNanos >= 0) {
                probe.isStalled = true;
            } else {
                sendIndirectPings(probe);
            }
        }
        if (nowNanos - probe.deadlineNanos >= 0) {
            currentProbe = null;
            finishProbe(nowNanos, probe);
        }
    }

    private void sendIndirectPings(Probe probe) {
        probe.hasAskedHelpers = true;
        List<MemberState> helpers = state.pickRandomMembers(
                state.settings.probe().helpers(),
                memberState ->
                        SwimState.isAlive(memberState) && !memberState.node().equals(probe.target));
        MemberState targetState = state.table.find(probe.target);
        List<MemberState> priorityGossip =
                targetState != null && targetState.status() == Status.SUSPECT ? List.of(targetState) : List.of();
        for (MemberState helper : helpers) {
            probe.helpers.add(helper.node());
            state.send(helper.node(), new SwimMessage.IndirectPing(probe.sequence, probe.target), priorityGossip);
        }
    }

    private void finishProbe(long nowNanos, Probe probe) {
        if (probe.ackKind == AckKind.INDIRECT) {
            state.increment(SwimCounter.PROBES_ANSWERED_INDIRECTLY);
            state.loss.recordLoss();
            state.improveHealth();
            recordIndirectOnlyAck(probe.target);
        } else if (state.isEnabled(SwimRule.VOID_PROBES) && isVoid(probe)) {
            state.increment(SwimCounter.PROBES_VOID);
            state.worsenHealth(1);
        } else {
            state.increment(SwimCounter.PROBES_FAILED);
            worsenHealthAfterFailedProbe(probe);
            updater.suspectAfterFailedProbe(nowNanos, probe.target, probe.incarnation, true);
            if (state.isEnabled(SwimRule.SILENT_HELPERS)) {
                retryTarget = findSilentHelper(probe);
            }
        }
    }

    /**
     * Members often fail together, and each failed probe then slows this node, so that its round can take minutes to
     * reach the last of them.
     */
    private @Nullable NodeId findSilentHelper(Probe probe) {
        for (NodeId helper : probe.helpers) {
            MemberState helperState = state.table.find(helper);
            if (helperState != null && SwimState.isAlive(helperState) && !probe.nackSenders.contains(helper)) {
                return helper;
            }
        }
        return null;
    }

    private boolean isVoid(Probe probe) {
        boolean hasReceivedPacket = state.clock.packetCount() != probe.packetCountAtStart;
        return probe.isStalled || (!hasReceivedPacket && 1 + probe.helpers.size() >= MIN_EXPECTED_RESPONSES_TO_VOID);
    }

    /**
     * Worsens local health by one for each missing nack, up to two, or by one if there were no helpers. Missing nacks
     * suggest that this node is slow. Targets and helpers that other nodes also suspect are not counted, because their
     * silence is not this node's fault.
     */
    private void worsenHealthAfterFailedProbe(Probe probe) {
        MemberState targetState = state.table.find(probe.target);
        if (probe.wasUnreachable || isFailureSeenByOthers(targetState)) {
            return;
        }
        long expectedNacks = state.isEnabled(SwimRule.NACKS)
                ? probe.helpers.stream()
                        .filter(helper -> !isFailureSeenByOthers(state.table.find(helper)))
                        .count()
                : 0;
        int missed = (int) Math.max(0, expectedNacks - probe.nackSenders.size());
        state.increment(SwimCounter.NACKS_MISSED, missed);
        if (probe.helpers.isEmpty() || !state.isEnabled(SwimRule.NACKS)) {
            state.worsenHealth(1);
        } else {
            state.worsenHealth(Math.min(2, missed));
        }
    }

    private boolean isFailureSeenByOthers(@Nullable MemberState memberState) {
        return state.isEnabled(SwimRule.SHARED_BLAME)
                && (memberState == null || memberState.status() != Status.ALIVE)
                && (memberState == null
                        || !memberState
                                .suspectingNodes()
                                .equals(SuspectingNodes.of(state.self.node().uid())));
    }

    /**
     * Records that only a helper reached the target. The first time, the target is probed again in the next period. The
     * second time in a row, the link is marked as down.
     */
    private void recordIndirectOnlyAck(NodeId target) {
        if (state.table.find(target) == null) {
            return;
        }
        Peer peer = state.getOrCreatePeer(target);
        peer.consecutiveIndirectAcks++;
        if (peer.consecutiveIndirectAcks == Peer.LINK_DOWN_THRESHOLD) {
            setLink(target, peer, Link.DOWN);
        } else if (peer.consecutiveIndirectAcks < Peer.LINK_DOWN_THRESHOLD) {
            retryTarget = target;
        }
    }

    private void recordDirectAck(long nowNanos, NodeId target, long sentNanos) {
        if (state.table.find(target) == null) {
            return;
        }
        Peer peer = state.getOrCreatePeer(target);
        peer.roundTrips.record(nowNanos - sentNanos);
        state.prior.record(nowNanos - sentNanos);
        state.loss.recordAck();
        peer.consecutiveIndirectAcks = 0;
        setLink(target, peer, Link.UP);
    }

    private void setLink(NodeId target, Peer peer, Link link) {
        if (peer.link != link) {
            peer.link = link;
            state.emit(new SwimOutput.LinkChanged(target, link));
        }
    }

    /** Handles an ack for a regular probe, a witness probe, or an indirect probe on behalf of another node. */
    void onAck(long nowNanos, NodeId from, SwimMessage.Ack ack) {
        if (currentProbe != null
                && currentProbe.sequence == ack.sequence()
                && ack.subject().equals(currentProbe.target)) {
            onAckForOwnProbe(nowNanos, from, currentProbe);
        }
        WitnessProbe witnessProbe = witnessProbes.get(ack.sequence());
        if (witnessProbe != null && witnessProbe.target().equals(from)) {
            witnessProbes.remove(ack.sequence());
            recordDirectAck(nowNanos, from, witnessProbe.sentNanos());
        }
        IndirectProber.IndirectProbe indirectProbe = indirectProber.complete(ack.sequence(), from);
        if (indirectProbe != null) {
            recordDirectAck(nowNanos, from, indirectProbe.sentNanos);
            state.send(
                    indirectProbe.requester,
                    state.createAck(indirectProbe.requesterSequence, from, indirectProbe.requester));
        }
    }

    private void onAckForOwnProbe(long nowNanos, NodeId from, Probe probe) {
        if (from.equals(probe.target)) {
            state.increment(SwimCounter.PROBES_ANSWERED);
            // A late ack has cost the messages of all helpers. In a small cluster, detection needs every node's probes.
            if (probe.hasAskedHelpers && state.isEnabled(SwimRule.LATE_ACKS) && state.isLargeCluster()) {
                state.worsenHealth(1);
            } else {
                state.improveHealth();
            }
            if (!probe.isStalled) {
                recordDirectAck(nowNanos, from, probe.sentNanos);
            }
            currentProbe = null;
        } else if (probe.helpers.contains(from) && state.table.find(probe.target) != null) {
            probe.ackKind = AckKind.INDIRECT;
            state.getOrCreatePeer(probe.target).suspicionLevel.reset();
        }
    }

    void onNack(NodeId from, long sequence) {
        if (currentProbe != null && currentProbe.sequence == sequence && currentProbe.helpers.contains(from)) {
            currentProbe.nackSenders.add(from);
        }
    }

    /**
     * Cancels the probe of {@code target} with this sequence number, whichever kind it is, and returns whether there
     * was one.
     */
    boolean cancelProbe(long sequence, NodeId target) {
        boolean isOwnProbe =
                currentProbe != null && currentProbe.sequence == sequence && currentProbe.target.equals(target);
        if (isOwnProbe) {
            currentProbe = null;
        }
        WitnessProbe witnessProbe = witnessProbes.get(sequence);
        return isOwnProbe
                || (witnessProbe != null
                        && witnessProbe.target().equals(target)
                        && witnessProbes.remove(sequence) != null)
                || indirectProber.complete(sequence, target) != null;
    }

    /**
     * Probes a suspect immediately, outside the regular probe order. Does nothing if a witness probe of that node is
     * already in flight.
     */
    void startWitnessProbe(long nowNanos, MemberState suspect) {
        boolean isInFlight = witnessProbes.values().stream()
                .anyMatch(witnessProbe -> witnessProbe.target().equals(suspect.node()));
        if (isInFlight) {
            return;
        }
        if (witnessProbes.size() >= MAX_WITNESS_PROBES) {
            state.increment(SwimCounter.WITNESSES_REFUSED);
            return;
        }
        state.increment(SwimCounter.WITNESSED);
        long sequence = state.random.nextLong();
        long deadlineNanos = nowNanos + state.health.scale(state.protocolPeriodNanos);
        witnessProbes.put(
                sequence,
                new WitnessProbe(
                        suspect.node(), suspect.incarnation(), nowNanos, deadlineNanos, state.clock.packetCount()));
        state.send(suspect.node(), new SwimMessage.Ping(sequence, suspect.node()), List.of(suspect));
    }

    private void expireWitnessProbes(long nowNanos) {
        List<WitnessProbe> timedOut = new ArrayList<>();
        witnessProbes
                .values()
                .removeIf(witnessProbe -> nowNanos - witnessProbe.deadlineNanos() >= 0 && timedOut.add(witnessProbe));
        for (WitnessProbe witnessProbe : timedOut) {
            if (state.clock.packetCount() != witnessProbe.packetCountAtStart()) {
                updater.suspectAfterFailedProbe(nowNanos, witnessProbe.target(), witnessProbe.incarnation(), false);
            }
        }
    }
}
