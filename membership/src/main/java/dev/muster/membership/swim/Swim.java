package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.phi.RoundTripDistribution;
import dev.muster.membership.swim.LiveClock.Instants;
import dev.muster.membership.swim.MemberState.Metadata;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimOutput.Link;
import dev.muster.membership.swim.SwimState.Peer;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * One node's part in the failure detection and dissemination of a cluster: SWIM (Das, Gupta, Motivala: "SWIM: Scalable
 * Weakly-consistent Infection-style Process Group Membership Protocol", DSN 2002) with Lifeguard (Dadgar, Phillips, Currey:
 * "Lifeguard: Local Health Awareness for More Accurate Failure Detection", arXiv 1707.00788), and with rules of our own,
 * which {@link SwimRule} names.
 *
 * <p>A node is probed once a period by one other at random. One that answers neither the prober nor its helpers is a
 * suspect, and unreachable unless it refutes in time. Unreachable is not final: a node that raises its incarnation is alive
 * again. Final is only what the cluster decides ({@link #remove}), what a node says of itself ({@link #leave}), and that
 * another run listens at its address.
 *
 * <p>Not thread safe: an actor owns it. Each input returns what it wants done, in order. Time never runs backwards between
 * inputs.
 */
@Pure
public final class Swim {
    /** How far, in one step, hearsay may raise an incarnation: what is beyond is no accident. */
    static final long MAX_INCARNATION_JUMP = 1 << 20;
    /** The last incarnation, and version of metadata: no node reaches it in its life, so a fact beyond it was made up. */
    static final long MAX_INCARNATION = 1L << 61;

    private final SwimState state;
    private final MemberStateUpdater updater;
    private final Prober prober;
    private final AntiEntropyExchanger antiEntropy;
    private final PeerLocator locator;
    private final PacketHandler packetHandler;
    private Isolation isolation = Isolation.CONNECTED;
    private long nextGossipNanos;
    private long nextTickNanos;
    private long lastInputNanos;
    private long lastLateTickPenaltyNanos;

    /**
     * A node that knows nobody yet.
     *
     * @param self this run
     * @param startTimeMillis when it started, by its wall clock; for people, and decides nothing
     * @param random from a seed of its own
     * @param nowNanos the present, on the clock of all inputs
     */
    public Swim(NodeId self, long startTimeMillis, SwimSettings settings, RandomGenerator random, long nowNanos) {
        this(MemberState.alive(self, startTimeMillis), settings, EnumSet.allOf(SwimRule.class), random, nowNanos);
    }

    /** As above, keeping some rules only: for simulations. */
    public static Swim withRules(
            Set<SwimRule> rules, MemberState self, SwimSettings settings, RandomGenerator random, long nowNanos) {
        return new Swim(self, settings, rules, random, nowNanos);
    }

    private Swim(MemberState self, SwimSettings settings, Set<SwimRule> rules, RandomGenerator random, long nowNanos) {
        if (self.node().uid() == NodeId.ANY_RUN) {
            throw new IllegalArgumentException("self must have a nonzero uid, was " + self.node());
        }
        this.state = new SwimState(self, settings, rules, random, nowNanos);
        this.locator = new PeerLocator(state, nowNanos);
        this.updater = new MemberStateUpdater(state, locator, this::onMemberAdded, nowNanos);
        this.prober = new Prober(state, updater, nowNanos);
        this.antiEntropy = new AntiEntropyExchanger(state, nowNanos);
        this.packetHandler = new PacketHandler(state, updater, prober, antiEntropy, locator);
        this.nextGossipNanos = nowNanos;
        this.lastInputNanos = nowNanos;
        this.lastLateTickPenaltyNanos = nowNanos - state.protocolPeriodNanos;
        this.nextTickNanos = computeNextTickNanos(nowNanos);
    }

    private void onMemberAdded(MemberState memberState) {
        prober.addTarget(memberState.node());
    }

    /** Does what is due. To be called at {@link #nextTickNanos}; earlier is harmless, later is noticed. */
    public List<SwimOutput> tick(long nowNanos) {
        long lateNanos = nowNanos - nextTickNanos;
        detectStall(nowNanos);
        if (lateNanos > state.protocolPeriodNanos / 4) {
            worsenHealthForLateTick(nowNanos);
        }
        if (state.table.reachableCount() == 0) {
            state.clock.recordPacket(nowNanos);
        }
        updater.markOverdueSuspectsUnreachable(nowNanos);
        prober.tick(nowNanos);
        gossipIfDue(nowNanos);
        if (antiEntropy.tick(nowNanos)) {
            updater.evictUnreachableNonMembers(nowNanos, locator::isClusterMember);
        }
        locator.tick(nowNanos);
        detectIsolation(nowNanos);
        return finishInput(nowNanos);
    }

    /** Takes a packet from the network. What it claims is believed as far as the protocol allows and no further. */
    public List<SwimOutput> receive(long nowNanos, Packet packet) {
        detectStall(nowNanos);
        packetHandler.receive(nowNanos, packet);
        return finishInput(nowNanos);
    }

    /** Replaces the contact points: each is pinged until a node is known there, and again once that one is gone. */
    public List<SwimOutput> setContactPoints(long nowNanos, Collection<ContactPoint> points) {
        detectStall(nowNanos);
        locator.setContactPoints(nowNanos, points);
        return finishInput(nowNanos);
    }

    /** The cluster knows {@code node}: it is looked for, unless it is known already or gone. */
    public List<SwimOutput> addClusterMember(long nowNanos, NodeId node) {
        detectStall(nowNanos);
        if (!node.equals(state.self.node()) && state.table.findTombstone(node) == null) {
            locator.addClusterMember(nowNanos, node);
        }
        return finishInput(nowNanos);
    }

    /**
     * Says something else of this node.
     *
     * @param metadata at most {@link Metadata#MAX_BYTES} bytes
     */
    public List<SwimOutput> setMetadata(long nowNanos, byte[] metadata) {
        detectStall(nowNanos);
        updater.localMember.setMetadata(nowNanos, metadata);
        return finishInput(nowNanos);
    }

    /** Says that this node is leaving; it goes on probing and answering. */
    public List<SwimOutput> leave(long nowNanos) {
        detectStall(nowNanos);
        updater.localMember.announceLeaving(nowNanos);
        return finishInput(nowNanos);
    }

    /** The cluster has removed {@code node} for ever: it left, if it had said so; this node itself says farewell. */
    public List<SwimOutput> remove(long nowNanos, NodeId node) {
        detectStall(nowNanos);
        if (node.equals(state.self.node())) {
            updater.localMember.announceLeft();
        } else {
            locator.remove(node);
            updater.removeMember(nowNanos, node);
        }
        return finishInput(nowNanos);
    }

    /** When {@link #tick} is next due. Changes with every input. */
    public long nextTickNanos() {
        return nextTickNanos;
    }

    /** This run. */
    public NodeId self() {
        return state.self.node();
    }

    /** The incarnation by which this node lives now. */
    public long incarnation() {
        return state.self.incarnation();
    }

    /** How much this node distrusts its own timing: 0, not at all, to 8 (Lifeguard section IV.A). */
    public int localHealth() {
        return state.health.score();
    }

    /** Whether this node hears anyone. */
    public Isolation isolation() {
        return isolation;
    }

    /** What is believed of all that are known and not gone, this node included, sorted by node. */
    public List<MemberState> memberStates() {
        List<MemberState> states = new ArrayList<>(state.table.size() + 1);
        states.add(state.self);
        state.table.forEachMatching(memberState -> true, states::add);
        states.sort((first, second) -> first.node().compareTo(second.node()));
        return states;
    }

    /** What is believed of one run, also when it is gone but remembered. */
    public Optional<MemberState> find(NodeId node) {
        if (node.equals(state.self.node())) {
            return Optional.of(state.self);
        }
        MemberState current = state.table.find(node);
        return Optional.ofNullable(current == null ? state.table.findTombstone(node) : current);
    }

    /** How many others are alive or suspect. */
    public int reachableCount() {
        return state.table.reachableCount();
    }

    /** The run that is held at an address, unless it is gone. */
    public Optional<NodeId> findNodeAt(ContactPoint address) {
        return state.findNodeAt(address);
    }

    /** How suspicious the silence of {@code node} is at first hand: 0 when it has just answered, never infinite. */
    public double suspicionLevel(long nowNanos, NodeId node) {
        Peer peer = state.findPeer(node);
        if (peer == null) {
            return 0;
        }
        RoundTripDistribution distribution = peer.roundTrips.distribution(state.prior);
        return peer.suspicionLevel.level(nowNanos, distribution, state.loss.probability());
    }

    /** The 99th percentile of the round trips to {@code node}; empty before the first. */
    public Optional<Duration> roundTripP99(NodeId node) {
        Peer peer = state.findPeer(node);
        if (peer == null || peer.roundTrips.sampleCount() == 0) {
            return Optional.empty();
        }
        return Optional.of(
                Duration.ofNanos(peer.roundTrips.p99Nanos(state.prior).orElse(0)));
    }

    /** Whether this node reaches {@code node} without help, as far as it knows. */
    public Link link(NodeId node) {
        Peer peer = state.findPeer(node);
        return peer == null ? Link.UP : peer.link;
    }

    /** How often something happened since the start. */
    public long count(SwimCounter counter) {
        return state.counterValue(counter);
    }

    /** How much this machine holds in memory. */
    public CollectionSizes collectionSizes() {
        return new CollectionSizes(
                state.table.size(),
                state.peerCount(),
                state.gossipQueue.size(),
                state.table.tombstoneCount(),
                locator.unknownNodeCount());
    }

    /** A sum over all that is believed alive or suspect: equal on two nodes that believe the same. */
    public long digest() {
        return state.digest();
    }

    /** How long a node that is accused now has to refute at least, in this cluster. */
    public Duration minSuspicionTimeout() {
        return Duration.ofNanos(state.minSuspicionTimeoutNanos());
    }

    private void gossipIfDue(long nowNanos) {
        if (nowNanos - nextGossipNanos < 0 || state.gossipQueue.isEmpty()) {
            return;
        }
        nextGossipNanos = nowNanos + state.settings.gossip().interval().toNanos();
        long gossipToUnreachableNanos =
                state.settings.exchange().gossipToUnreachable().toNanos();
        List<MemberState> recipients = state.pickRandomMembers(
                state.settings.gossip().fanout(),
                memberState -> memberState.status() != Status.UNREACHABLE
                        || nowNanos - state.getOrCreatePeer(memberState.node()).unreachableSinceNanos
                                < gossipToUnreachableNanos);
        recipients.forEach(recipient -> state.send(recipient.node(), new SwimMessage.Gossip()));
    }

    /** Notices that this node stood still: a tick was due, and nothing happened for longer than a quarter of a period. */
    private void detectStall(long nowNanos) {
        long idleSinceNanos = nextTickNanos - lastInputNanos > 0 ? nextTickNanos : lastInputNanos;
        long stalledNanos = nowNanos - nextTickNanos > 0 ? nowNanos - idleSinceNanos : 0;
        lastInputNanos = nowNanos;
        if (state.gossipQueue.isEmpty() && nowNanos - nextGossipNanos > 0) {
            nextGossipNanos = nowNanos;
        }
        if (stalledNanos > state.protocolPeriodNanos / 4) {
            state.increment(SwimCounter.STALLS);
            if (state.isEnabled(SwimRule.LIVE_CLOCK)) {
                state.clock.recordStall(stalledNanos);
            }
            prober.onStall();
        }
    }

    /** A late tick of its own says that this node is slow, whatever made it so; counts once a period. */
    private void worsenHealthForLateTick(long nowNanos) {
        if (state.isEnabled(SwimRule.LATE_TIMERS) && nowNanos - lastLateTickPenaltyNanos >= state.protocolPeriodNanos) {
            lastLateTickPenaltyNanos = nowNanos;
            state.health.worsen(1);
        }
    }

    private void detectIsolation(long nowNanos) {
        boolean isIsolated =
                state.table.reachableCount() > 0 && state.clock.silenceNanos(nowNanos) >= isolationTimeoutNanos();
        if (isIsolated && isolation == Isolation.CONNECTED) {
            isolation = Isolation.ISOLATED;
            state.emit(new SwimOutput.IsolationChanged(isolation));
        }
    }

    private long isolationTimeoutNanos() {
        return Math.max(state.minSuspicionTimeoutNanos(), 2 * state.health.scale(state.protocolPeriodNanos));
    }

    private List<SwimOutput> finishInput(long nowNanos) {
        if (isolation == Isolation.ISOLATED && state.clock.silenceNanos(nowNanos) == 0) {
            isolation = Isolation.CONNECTED;
            state.emit(new SwimOutput.IsolationChanged(isolation));
        }
        nextTickNanos = computeNextTickNanos(nowNanos);
        return state.drainOutputs();
    }

    /** What only now came up is not late, however long there was nothing of its kind to do. */
    private long computeNextTickNanos(long nowNanos) {
        long due = Instants.earlier(prober.nextTickNanos(), antiEntropy.nextTickNanos());
        if (locator.hasTargets()) {
            due = Instants.earlier(due, Instants.later(nowNanos, locator.nextTickNanos()));
        }
        if (!state.gossipQueue.isEmpty()) {
            due = Instants.earlier(due, Instants.later(nowNanos, nextGossipNanos));
        }
        return Instants.earlier(
                due,
                nowNanos + Math.min(updater.nanosUntilNextSuspicionTimeout(nowNanos), nanosUntilIsolation(nowNanos)));
    }

    private long nanosUntilIsolation(long nowNanos) {
        if (isolation == Isolation.ISOLATED || state.table.reachableCount() == 0) {
            return Long.MAX_VALUE / 4;
        }
        return Math.max(0, isolationTimeoutNanos() - state.clock.silenceNanos(nowNanos));
    }

    /**
     * How much a machine holds in memory; each number has a bound whatever it is told.
     *
     * @param members nodes it believes in, itself apart
     * @param peers nodes of which it has first-hand records
     * @param updates gossip updates that wait to be passed on
     * @param tombstones nodes that are remembered as gone
     * @param unknownNodes nodes that it looks for because something was heard of them
     */
    public record CollectionSizes(int members, int peers, int updates, int tombstones, int unknownNodes) {}
}
