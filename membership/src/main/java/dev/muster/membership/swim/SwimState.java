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

/** What the parts of the machine share: who this node is, what it believes, and what it wants done. */
@SuppressWarnings("EnumOrdinal") // an index into the counts, which never leaves this class
final class SwimState {
    /** What a packet with an ack takes beside its gossip and the hosts of its sender and of the node it is about. */
    private static final int HEADER_BYTES = 72;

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

    /** This node, as it wants to be believed. */
    MemberState self;
    /** When a belief last changed. */
    long lastChangeNanos;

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

    /** The outputs since the last call. */
    List<SwimOutput> drainOutputs() {
        List<SwimOutput> drained = outputs;
        outputs = new ArrayList<>(2);
        return drained;
    }

    /** Members that count: this node and those that are alive or suspect. */
    int clusterSize() {
        return table.reachableCount() + 1;
    }

    /** How often one node sends one update: {@code ceil(lambda * ceil(ln(n + 1)))} (SWIM section 4.1). */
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
     * The least time of a suspicion. It is the setting, or longer where a refutation needs longer: twice the time in which
     * gossip reaches all, {@code log n} to the base of one more than the fan-out, and two ticks more. Without that rule it
     * grows with the decimal logarithm of the cluster's size (Lifeguard section IV.B, alpha).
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

    /** How long to wait for a direct ack of {@code target}, before this node's health stretches it. */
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

    /** A message with as much gossip as fits; {@code priorityGossip} goes before all else and is not counted as sent. */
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

    /** A message with exactly this gossip. */
    void sendWithoutQueuedGossip(NodeId to, SwimMessage message, List<MemberState> gossip) {
        outputs.add(new SwimOutput.Send(to, new Packet(self.node(), self.incarnation(), message, gossip)));
    }

    /** Whether {@code message} has to tell its addressee that it is accused (Lifeguard section IV.C, the buddy system). */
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

    /** The sum over all that this node believes, itself included. */
    long digest() {
        return table.digest() + MemberTable.hash(self);
    }

    /** Passes {@code memberState} on by gossip. */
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

    /** The run that is held at an address, unless it is gone. */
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

    /** What this node has found out about one other at first hand; made when the first probe or answer asks for it. */
    static final class Peer {
        /** After so many probes in a row that only helpers could finish the link counts as down. */
        static final int LINK_DOWN_THRESHOLD = 2;

        final RoundTripEstimator roundTrips = new RoundTripEstimator();
        final SuspicionLevel suspicionLevel = new SuspicionLevel();
        int consecutiveIndirectAcks;
        Link link = Link.UP;
        long unreachableSinceNanos;
        long lastExchangeRequestNanos;
        boolean hasRequestedExchange;
    }

    /** How much a node distrusts its own timing: 0 to {@link #MAX_SCORE} (Lifeguard section IV.A, the local health multiplier). */
    static final class LocalHealth {
        /** Lifeguard's S. */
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

        /** A duration stretched by the present health, up to nine times. */
        long scale(long nanos) {
            return nanos * (1 + score);
        }
    }
}
