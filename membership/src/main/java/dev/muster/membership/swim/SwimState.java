package dev.muster.membership.swim;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.phi.LossRate;
import dev.muster.membership.phi.RoundTripEstimator;
import dev.muster.membership.phi.RoundTripPrior;
import dev.muster.membership.phi.SuspicionLevel;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import dev.muster.membership.swim.SwimOutput.Link;
import dev.muster.membership.swim.SwimState.Peer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state that the components of {@link Swim} share: the local node's own state, the member table, the gossip
 * queue, measurements and pending outputs. Not thread safe.
 */
@SuppressWarnings("EnumOrdinal") // ordinals only index the private counter array
final class SwimState {
    /** The size of an ack packet, excluding its gossip and the host names of its sender and subject. */
    private static final int HEADER_BYTES = 72;

    private static final int MAX_PEERS_IN_SMALL_CLUSTER = 8;

    final SwimSettings settings;
    final Set<SwimRule> rules;
    final RandomGenerator random;
    final MemberTable table = new MemberTable();
    final GossipQueue gossipQueue = new GossipQueue();
    final LocalHealth health = new LocalHealth();
    final LiveClock clock;
    final RoundTripPrior prior = new RoundTripPrior();
    final LossRate loss = new LossRate();
    final long protocolPeriodNanos;
    final long startedNanos;

    private final Map<NodeId, Peer> peers = new HashMap<>();
    private final long[] counts = new long[SwimCounter.values().length];
    private List<SwimOutput> outputs = new ArrayList<>();
    private int clusterSizeOfCachedLimit = -1;
    private int cachedRetransmitLimit;
    private int clusterSizeOfCachedTimeout = -1;
    private long cachedMinSuspicionTimeoutNanos;

    /** The state that the local node publishes about itself. */
    MemberState self;
    /** The time at which any member state last changed. */
    long lastChangeNanos;

    /** When a member last changed its status urgently or this node refuted a suspicion, if that has happened. */
    @Nullable
    Long lastStatusChangeNanos;

    SwimState(MemberState self, SwimSettings settings, Set<SwimRule> rules, RandomGenerator random, long nowNanos) {
        this.self = self;
        this.settings = settings;
        this.rules = EnumSet.copyOf(rules);
        this.random = random;
        this.protocolPeriodNanos = settings.probe().interval().toNanos();
        this.clock = new LiveClock(2 * protocolPeriodNanos, nowNanos);
        this.startedNanos = nowNanos;
        this.lastChangeNanos = nowNanos;
    }

    boolean isEnabled(SwimRule rule) {
        return rules.contains(rule);
    }

    void increment(SwimCounter counter) {
        increment(counter, 1);
    }

    void increment(SwimCounter counter, int amount) {
        counts[counter.ordinal()] += amount;
    }

    long counterValue(SwimCounter counter) {
        return counts[counter.ordinal()];
    }

    Peer getOrCreatePeer(NodeId node) {
        return peers.computeIfAbsent(node, unknown -> new Peer());
    }

    @Nullable
    Peer findPeer(NodeId node) {
        return peers.get(node);
    }

    int peerCount() {
        return peers.size();
    }

    void removePeer(NodeId node) {
        peers.remove(node);
    }

    void emit(SwimOutput output) {
        outputs.add(output);
    }

    /** Returns and clears the pending outputs. */
    List<SwimOutput> drainOutputs() {
        List<SwimOutput> drained = outputs;
        outputs = new ArrayList<>(2);
        return drained;
    }

    boolean isLargeCluster() {
        return table.size() > MAX_PEERS_IN_SMALL_CLUSTER;
    }

    /** Returns the number of alive and suspect members, including this node. */
    int clusterSize() {
        return table.reachableCount() + 1;
    }

    /**
     * Returns how many times this node sends each update: {@code ceil(lambda * ceil(ln(n + 1)))} (SWIM section 4.1).
     */
    int retransmitLimit() {
        int size = clusterSize();
        if (size != clusterSizeOfCachedLimit) {
            clusterSizeOfCachedLimit = size;
            cachedRetransmitLimit =
                    (int) Math.ceil(settings.gossip().retransmits() * Math.ceil(StrictMath.log(size + 1.0)));
        }
        return cachedRetransmitLimit;
    }

    /**
     * Returns the minimum suspicion timeout for the current cluster size.
     *
     * <p>It is the configured minimum or the time that a refutation needs, whichever is longer. The suspicion must
     * spread and the refutation must spread back, and each takes {@code log n} gossip rounds, to the base of fanout +
     * 1, plus two more. If {@link SwimRule#REFUTATION_TIME} is disabled, the timeout instead grows with log10 of the
     * cluster size (Lifeguard section IV.B, alpha).
     */
    long minSuspicionTimeoutNanos() {
        int size = clusterSize();
        if (size != clusterSizeOfCachedTimeout) {
            clusterSizeOfCachedTimeout = size;
            cachedMinSuspicionTimeoutNanos = computeMinSuspicionTimeoutNanos(size);
        }
        return cachedMinSuspicionTimeoutNanos;
    }

    private long computeMinSuspicionTimeoutNanos(int size) {
        long configuredNanos = settings.suspicion().least().toNanos();
        if (!isEnabled(SwimRule.REFUTATION_TIME)) {
            return (long) (configuredNanos * Math.max(1, StrictMath.log10(size)));
        }
        double rounds = Math.ceil(StrictMath.log(size)
                        / StrictMath.log(1.0 + settings.gossip().fanout()))
                + 2;
        return Math.max(configuredNanos, (long)
                (2 * rounds * settings.gossip().interval().toNanos()));
    }

    /** Returns how long to wait for a direct ack from {@code target}, before the local health multiplier is applied. */
    long probeTimeoutNanos(NodeId target) {
        long maxTimeoutNanos = settings.probe().mostTimeout().toNanos();
        if (!isEnabled(SwimRule.ADAPTIVE_TIMEOUT)) {
            return maxTimeoutNanos;
        }
        Peer peer = findPeer(target);
        if (peer == null) {
            return maxTimeoutNanos;
        }
        return peer.roundTrips.probeTimeoutNanos(
                prior, settings.probe().leastTimeout().toNanos(), maxTimeoutNanos);
    }

    /**
     * Sends a message with as much queued gossip as fits. The updates in {@code priorityGossip} precede it and do not
     * count as transmissions.
     */
    void send(NodeId to, SwimMessage message, List<MemberState> priorityGossip) {
        List<MemberState> gossip = new ArrayList<>(priorityGossip);
        MemberState current = table.find(to);
        if (current != null) {
            if (mustIncludeSuspicion(current, message) && !gossip.contains(current)) {
                gossip.add(current);
            }
            int hostBytes = self.node().host().length()
                    + Math.max(self.node().host().length(), to.host().length());
            int budgetBytes = settings.gossip().packetBytes() - HEADER_BYTES - hostBytes;
            for (MemberState memberState : gossip) {
                budgetBytes -= PacketCodec.maxEncodedSize(memberState);
            }
            if (!gossipQueue.isEmpty() && budgetBytes > 0) {
                int before = gossip.size();
                gossipQueue.fillPacket(budgetBytes, retransmitLimit(), gossip);
                increment(SwimCounter.RUMORS_SENT, gossip.size() - before);
            }
        }
        sendWithoutQueuedGossip(to, message, gossip);
    }

    void send(NodeId to, SwimMessage message) {
        send(to, message, List.of());
    }

    /** Sends a message with only the given updates. */
    void sendWithoutQueuedGossip(NodeId to, SwimMessage message, List<MemberState> gossip) {
        outputs.add(new SwimOutput.Send(to, new Packet(self.node(), self.incarnation(), message, gossip)));
    }

    /**
     * Returns whether the packet must inform its recipient that it is suspect or unreachable (for pings, this is the
     * buddy system of Lifeguard section IV.C).
     */
    private boolean mustIncludeSuspicion(MemberState current, SwimMessage message) {
        return current.isSuspectOrUnreachable()
                && (message instanceof SwimMessage.Ping ? isEnabled(SwimRule.BUDDY) : isEnabled(SwimRule.ECHO));
    }

    SwimMessage.Ack createAck(long sequence, NodeId subject, NodeId requester) {
        MemberState current = table.find(requester);
        Optional<RecipientStatus> recipientStatus = current == null
                ? Optional.empty()
                : Optional.of(
                        isEnabled(SwimRule.STATUS_IN_ACK)
                                ? new RecipientStatus(current.status(), current.incarnation())
                                : new RecipientStatus(Status.ALIVE, 0));
        return new SwimMessage.Ack(sequence, subject, recipientStatus, digest());
    }

    /** Returns the digest of the member table combined with the local node's own state. */
    long digest() {
        return table.digest() + MemberTable.hash(self);
    }

    void queueForGossip(MemberState memberState) {
        if (!isEnabled(SwimRule.KEEP_TRANSMIT_COUNTS)) {
            gossipQueue.resetTransmitCounts();
        }
        gossipQueue.add(memberState);
    }

    void worsenHealth(int amount) {
        if (isEnabled(SwimRule.LOCAL_HEALTH)) {
            health.worsen(amount);
        }
    }

    void improveHealth() {
        if (isEnabled(SwimRule.LOCAL_HEALTH)) {
            health.improve();
        }
    }

    /**
     * Returns the local node or the member with the given address, whatever its status. Tombstones are not searched.
     */
    Optional<NodeId> findNodeAt(ContactPoint address) {
        if (MemberTable.isSameAddress(address.anyRun(), self.node())) {
            return Optional.of(self.node());
        }
        MemberState current = table.findByAddress(address.anyRun());
        return current == null ? Optional.empty() : Optional.of(current.node());
    }

    List<MemberState> pickRandomMembers(int count, Predicate<MemberState> filter) {
        return count == 0 || table.size() == 0 ? List.of() : table.pickRandom(count, random, filter);
    }

    static boolean isAlive(MemberState memberState) {
        return memberState.status() == Status.ALIVE;
    }

    /** This node's own measurements of one peer, which are not gossiped. Created on first use. */
    static final class Peer {
        /** The link is marked as down after this many consecutive probes that succeeded only through a helper. */
        static final int LINK_DOWN_THRESHOLD = 2;

        final RoundTripEstimator roundTrips = new RoundTripEstimator();
        final SuspicionLevel suspicionLevel = new SuspicionLevel();
        int consecutiveIndirectAcks;
        Link link = Link.UP;
        long unreachableSinceNanos;
        long lastExchangeRequestNanos;
        boolean hasRequestedExchange;
    }

    /**
     * Lifeguard's local health multiplier (section IV.A). The score ranges from 0 (healthy) to {@link #MAX_SCORE}, and
     * rises when there are signs that this node itself is slow.
     */
    static final class LocalHealth {
        /** The saturation limit S of the Lifeguard paper. */
        static final int MAX_SCORE = 8;

        private int score;

        int score() {
            return score;
        }

        void worsen(int amount) {
            score = Math.min(MAX_SCORE, score + amount);
        }

        void improve() {
            score = Math.max(0, score - 1);
        }

        /** Multiplies a duration by one plus the score, so by at most nine. */
        long scale(long nanos) {
            return nanos * (1 + score);
        }
    }
}
