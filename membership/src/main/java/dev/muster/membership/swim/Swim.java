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
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * The state machine for failure detection and membership dissemination on one node.
 *
 * <p>It implements SWIM (Das, Gupta, Motivala: "SWIM: Scalable Weakly-consistent Infection-style Process Group
 * Membership Protocol", DSN 2002) with the Lifeguard extensions (Dadgar, Phillips, Currey: "Lifeguard: Local Health
 * Awareness for More Accurate Failure Detection", arXiv 1707.00788) and the additional rules listed in
 * {@link SwimRule}.
 *
 * <p>In each protocol period, a node probes one other member. A member that responds neither directly nor through
 * helpers becomes a suspect, and is marked unreachable unless it refutes the suspicion in time. Unlike in the SWIM
 * paper, this is reversible: the member is alive again when it raises its incarnation. A node gets a final status only
 * when the cluster removes it ({@link #remove}), whether or not it announced that it was leaving ({@link #leave}), or
 * when another process takes over its address.
 *
 * <p>The work is divided among {@link Prober} (probes), {@link MemberStateUpdater} (updates and suspicions),
 * {@link AntiEntropyExchanger} (anti-entropy), {@link PeerLocator} (finding nodes) and {@link PacketHandler} (incoming
 * packets), which share a {@link SwimState}.
 *
 * <p>Each input method returns the outputs that the caller must perform, in order. The time passed to these methods
 * must never decrease. Not thread safe; {@link SwimActor} owns the instance.
 */
@Pure
public final class Swim {
    /**
     * The most by which a single update can raise another member's incarnation. A larger jump is treated as corrupt or
     * forged.
     */
    static final long MAX_INCARNATION_JUMP = 1 << 20;
    /**
     * The maximum incarnation and metadata version. No real node reaches it, so higher values are treated as corrupt or
     * forged.
     */
    static final long MAX_INCARNATION = 1L << 61;

    private final SwimState state;
    private final MemberStateUpdater updater;
    private final Prober prober;
    private final AntiEntropyExchanger antiEntropy;
    private final PeerLocator locator;
    private final PacketHandler packetHandler;
    private Isolation isolation = Isolation.CONNECTED;
    private long nextGossipNanos;
    private long lastGossipNanos;
    private long nextTickNanos;
    private long lastInputNanos;
    private long lastLateTickPenaltyNanos;

    /**
     * Creates a state machine with an empty member table and all rules enabled.
     *
     * @param self the local node
     * @param startTimeMillis the local node's start time on the wall clock, for display only
     * @param random the source of randomness, seeded differently on each node
     * @param nowNanos the current time on the monotonic clock that is used for all inputs
     */
    public Swim(NodeId self, long startTimeMillis, SwimSettings settings, RandomGenerator random, long nowNanos) {
        this(MemberState.alive(self, startTimeMillis), settings, EnumSet.allOf(SwimRule.class), random, nowNanos);
    }

    /** Creates a state machine with only the given rules enabled, for simulations. */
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
        this.lastGossipNanos = nowNanos - state.protocolPeriodNanos;
        this.lastInputNanos = nowNanos;
        this.lastLateTickPenaltyNanos = nowNanos - state.protocolPeriodNanos;
        this.nextTickNanos = computeNextTickNanos(nowNanos);
    }

    private void onMemberAdded(MemberState memberState) {
        prober.addTarget(memberState.node());
    }

    /**
     * Performs all work that is due. Call this at {@link #nextTickNanos}. An early call is harmless, and one that is
     * late by more than a quarter of a protocol period counts as a stall.
     */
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

    /** Handles a packet from the network. The content is untrusted and is validated before it is applied. */
    public List<SwimOutput> receive(long nowNanos, Packet packet) {
        detectStall(nowNanos);
        packetHandler.receive(nowNanos, packet);
        return finishInput(nowNanos);
    }

    /** Replaces the contact points. Each one is pinged whenever no reachable node is known at its address. */
    public List<SwimOutput> setContactPoints(long nowNanos, Collection<ContactPoint> points) {
        detectStall(nowNanos);
        locator.setContactPoints(nowNanos, points);
        return finishInput(nowNanos);
    }

    /**
     * Registers a member of the Pekko cluster, which is pinged until it is in the member table. Does nothing for the
     * local node or a node with a tombstone.
     */
    public List<SwimOutput> addClusterMember(long nowNanos, NodeId node) {
        detectStall(nowNanos);
        if (!node.equals(state.self.node()) && state.table.findTombstone(node) == null) {
            locator.addClusterMember(nowNanos, node);
        }
        return finishInput(nowNanos);
    }

    /**
     * Replaces the local node's metadata and gossips it.
     *
     * @param metadata at most {@link Metadata#MAX_BYTES} bytes
     */
    public List<SwimOutput> setMetadata(long nowNanos, byte[] metadata) {
        detectStall(nowNanos);
        updater.localMember.setMetadata(nowNanos, metadata);
        return finishInput(nowNanos);
    }

    /**
     * Keeps the nodes that match {@code isStranger} out of the member table, except for members of the Pekko cluster.
     * Their pings are answered, but they are not probed, and their suspicions are ignored.
     */
    public List<SwimOutput> ignoreStrangers(long nowNanos, Predicate<MemberState> isStranger) {
        detectStall(nowNanos);
        updater.ignoreStrangers(isStranger);
        return finishInput(nowNanos);
    }

    /** Announces that the local node is leaving. It continues to send and answer probes. */
    public List<SwimOutput> leave(long nowNanos) {
        detectStall(nowNanos);
        updater.localMember.announceLeaving(nowNanos);
        return finishInput(nowNanos);
    }

    /**
     * Handles the permanent removal of {@code node} from the cluster. Another node becomes LEFT if it announced that it
     * was leaving, and REMOVED otherwise. For the local node, this notifies several members that it has left.
     */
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

    /** Returns when {@link #tick} must next be called. Any input can change this time. */
    public long nextTickNanos() {
        return nextTickNanos;
    }

    /** Returns the id of the local node. */
    public NodeId self() {
        return state.self.node();
    }

    /** Returns the current incarnation of the local node. */
    public long incarnation() {
        return state.self.incarnation();
    }

    /**
     * Returns Lifeguard's local health multiplier (section IV.A), from 0 (healthy) to 8. The higher it is, the longer
     * the probe interval and timeout.
     */
    public int localHealth() {
        return state.health.score();
    }

    /** Returns whether this node is receiving packets from any peer. */
    public Isolation isolation() {
        return isolation;
    }

    /** Returns the states of the local node and of all nodes in the member table, sorted by node id. */
    public List<MemberState> memberStates() {
        List<MemberState> states = new ArrayList<>(state.table.size() + 1);
        states.add(state.self);
        state.table.forEachMatching(memberState -> true, states::add);
        states.sort((first, second) -> first.node().compareTo(second.node()));
        return states;
    }

    /** Returns the state of a node, which may be the local node, a member or a node with a tombstone. */
    public Optional<MemberState> find(NodeId node) {
        if (node.equals(state.self.node())) {
            return Optional.of(state.self);
        }
        MemberState current = state.table.find(node);
        return Optional.ofNullable(current == null ? state.table.findTombstone(node) : current);
    }

    /** Returns the number of other members that are alive or suspect. */
    public int reachableCount() {
        return state.table.reachableCount();
    }

    /**
     * Returns the local node or the member with the given address, whatever its status. Tombstones are not searched.
     */
    public Optional<NodeId> findNodeAt(ContactPoint address) {
        return state.findNodeAt(address);
    }

    /**
     * Returns the {@code SuspicionLevel} of {@code node}, based on this node's own probes. It is 0 right after a
     * response and is always finite.
     */
    public double suspicionLevel(long nowNanos, NodeId node) {
        Peer peer = state.findPeer(node);
        if (peer == null) {
            return 0;
        }
        RoundTripDistribution distribution = peer.roundTrips.distribution(state.prior);
        return peer.suspicionLevel.level(nowNanos, distribution, state.loss.probability());
    }

    /**
     * Returns the suspicion level that one unanswered ping causes. A member that stays silent at this level until the
     * end of the protocol period becomes a suspect.
     */
    public double suspicionThreshold() {
        return -StrictMath.log10(state.loss.probability()) / (1 + state.health.score());
    }

    /**
     * Returns the estimated 99th percentile of the round-trip time to {@code node}, or empty if there are no samples.
     */
    public Optional<Duration> roundTripP99(NodeId node) {
        Peer peer = state.findPeer(node);
        if (peer == null || peer.roundTrips.sampleCount() == 0) {
            return Optional.empty();
        }
        return Optional.of(
                Duration.ofNanos(peer.roundTrips.p99Nanos(state.prior).orElse(0)));
    }

    /** Returns the state of the direct link to {@code node}, which is UP until probes show otherwise. */
    public Link link(NodeId node) {
        Peer peer = state.findPeer(node);
        return peer == null ? Link.UP : peer.link;
    }

    /** Returns the current value of a counter. */
    public long count(SwimCounter counter) {
        return state.counterValue(counter);
    }

    /** Returns the sizes of the internal collections, for checking that memory use is bounded. */
    public CollectionSizes collectionSizes() {
        return new CollectionSizes(
                state.table.size(),
                state.peerCount(),
                state.gossipQueue.size(),
                state.table.tombstoneCount(),
                locator.unknownNodeCount());
    }

    /**
     * Returns a checksum of all alive and suspect members, including this node. Nodes whose states have converged have
     * the same digest.
     */
    public long digest() {
        return state.digest();
    }

    /** Returns the minimum time that a suspect has to refute, for the current cluster size. */
    public Duration minSuspicionTimeout() {
        return Duration.ofNanos(state.minSuspicionTimeoutNanos());
    }

    private void gossipIfDue(long nowNanos) {
        if (nowNanos - nextGossipNanos < 0 || state.gossipQueue.isEmpty()) {
            return;
        }
        nextGossipNanos = nowNanos + state.settings.gossip().interval().toNanos();
        if (mayGossipWait(nowNanos)) {
            return;
        }
        lastGossipNanos = nowNanos;
        long gossipToUnreachableNanos =
                state.settings.exchange().gossipToUnreachable().toNanos();
        List<MemberState> recipients = state.pickRandomMembers(
                state.settings.gossip().fanout(),
                memberState -> memberState.status() != Status.UNREACHABLE
                        || nowNanos - state.getOrCreatePeer(memberState.node()).unreachableSinceNanos
                                < gossipToUnreachableNanos);
        recipients.forEach(recipient -> state.send(recipient.node(), new SwimMessage.Gossip()));
    }

    /**
     * In a large cluster, news of joiners and metadata gets one round per protocol period, so that the changes of many
     * nodes share packets. A change of status is urgent, because it must arrive before a timeout, so it waits only if
     * this node is slow itself.
     */
    private boolean mayGossipWait(long nowNanos) {
        Long changeNanos = state.lastStatusChangeNanos;
        boolean isUrgent = changeNanos != null && nowNanos - changeNanos <= state.minSuspicionTimeoutNanos();
        long waitNanos = isUrgent
                ? state.health.score() * state.settings.gossip().interval().toNanos()
                : state.protocolPeriodNanos;
        return state.isLargeCluster() && nowNanos - lastGossipNanos < Math.min(waitNanos, state.protocolPeriodNanos);
    }

    /**
     * Detects that this process stalled: a tick was due, but no input was handled for more than a quarter of a protocol
     * period. Called at the start of every input.
     */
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

    /**
     * A late tick indicates that this node is slow, whatever the cause. It worsens local health at most once per
     * protocol period.
     */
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
        assert state.self.status() == Status.ALIVE : "a node must refute or stop, but is " + state.self;
        assert state.table.find(self()) == null && state.table.findTombstone(self()) == null
                : "the table has " + self();
        assert reachableCount() >= 0 && reachableCount() <= state.table.size()
                : reachableCount() + " reachable of " + collectionSizes();
        assert state.peerCount() <= state.table.size() : "measurements of departed members in " + collectionSizes();
        return state.drainOutputs();
    }

    /**
     * Returns the earliest deadline of all components. Deadlines of components that were idle are moved up to now, so
     * that new work is not mistaken for a stall.
     */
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
     * The sizes of the state machine's collections. Each is bounded regardless of the input.
     *
     * @param members the nodes in the member table, which excludes the local node
     * @param peers the nodes for which there are local measurements
     * @param updates the updates in the gossip queue
     * @param tombstones the tombstones of nodes that left or were removed
     * @param unknownNodes the unknown nodes that are being pinged because gossip mentioned them
     */
    public record CollectionSizes(int members, int peers, int updates, int tombstones, int unknownNodes) {}
}
