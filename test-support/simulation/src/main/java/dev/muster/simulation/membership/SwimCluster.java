package dev.muster.simulation.membership;

import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.PacketCodec;
import dev.muster.membership.swim.Swim;
import dev.muster.membership.swim.SwimCounter;
import dev.muster.membership.swim.SwimMessage;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimRule;
import dev.muster.membership.swim.SwimSettings;
import dev.muster.simulation.CoverageCounters;
import dev.muster.simulation.VirtualNetwork;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of {@link Swim} state machines on a {@link VirtualNetwork}. Packets go through the production codec, and
 * the invariants are checked on every member state change. A seed replays a run.
 */
final class SwimCluster {
    static final int PORT = 7355;
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1_000 * MILLISECOND;

    /** The rare events that a suite of random runs must trigger at least once to have the intended coverage. */
    static final String[] COVERAGE_EVENTS = {
        "refuted",
        "indirect-ack",
        "void-probe",
        "echo",
        "exchange",
        "witness",
        "link-down",
        "isolated",
        "confirmed",
        "replaced-run",
        "stale-fact",
        "convicted"
    };

    final VirtualNetwork<byte[]> network;
    final SwimInvariants invariants;
    private final SwimSettings settings;
    private final Set<SwimRule> rules;
    private final PacketCodec codec = new PacketCodec("simulation");
    private final Map<String, SwimNode> nodes = new TreeMap<>();
    private final Map<NodeId, SwimNode> nodesById = new HashMap<>();
    private final List<MemberStateObserver> observers = new ArrayList<>();
    private final SplittableRandom uids;
    private final SplittableRandom skews;
    private long startCount;
    /** The maximum difference between the wall clocks of two nodes. */
    long maxClockSkewMillis;

    /** Observes every member state change on every node. */
    @FunctionalInterface
    interface MemberStateObserver {
        void onMemberChanged(SwimNode observingNode, Optional<MemberState> before, MemberState after);
    }

    SwimCluster(long seed, SwimSettings settings, Set<SwimRule> rules) {
        this.network = new VirtualNetwork<>(seed, bytes -> bytes.length + 28);
        this.settings = settings;
        this.rules = rules;
        this.uids = network.newRandomStream("uids");
        this.skews = network.newRandomStream("skews");
        this.invariants = new SwimInvariants(this);
        observers.add(invariants);
        network.setFaults(lanLatencyOnly());
    }

    /** Returns the link behavior of a local network, with a one-way delay of 0.2 to 0.5 ms. */
    static LinkFaults lanLatencyOnly() {
        return LinkFaults.quiet().withDelay(Delay.between(200_000, 500_000));
    }

    /** Creates a cluster of {@code count} nodes, in which every node has all the others as members from the start. */
    static SwimCluster createFormed(long seed, int count, SwimSettings settings, Set<SwimRule> rules) {
        SwimCluster cluster = new SwimCluster(seed, settings, rules);
        for (int number = 0; number < count; number++) {
            cluster.start(hostName(number));
        }
        List<MemberState> all = List.copyOf(cluster.nodes.values().stream()
                .map(node -> node.swim.memberStates().get(0))
                .toList());
        Packet welcome =
                new Packet(all.get(0).node(), 0, new SwimMessage.BucketStates(all, List.of()), List.of(all.get(0)));
        Packet toFirst = count == 1
                ? welcome
                : new Packet(all.get(1).node(), 0, new SwimMessage.BucketStates(all, List.of()), List.of(all.get(1)));
        cluster.nodes
                .values()
                .forEach(node -> node.receive(node.id.equals(all.get(0).node()) ? toFirst : welcome));
        return cluster;
    }

    static SwimCluster createFormed(long seed, int count, SwimVariant variant) {
        return createFormed(seed, count, variant.settings(), variant.rules());
    }

    static String hostName(int number) {
        return "n" + number;
    }

    void addObserver(MemberStateObserver memberStateObserver) {
        observers.add(memberStateObserver);
    }

    /** Starts a node with a new uid, which replaces any previous node at the same address. */
    SwimNode start(String name) {
        long uid = uids.nextLong() | 1;
        NodeId id = new NodeId(name, PORT, uid);
        long startTimeMillis = 1_700_000_000_000L
                + network.nowNanos() / MILLISECOND
                + startCount++
                - skews.nextLong(maxClockSkewMillis + 1);
        SwimNode previous = nodes.get(name);
        int startNumber = previous == null ? 1 : previous.startNumber + 1;
        Swim swim = Swim.withRules(
                rules,
                MemberState.alive(id, startTimeMillis),
                settings,
                network.newRandomStream(name + " life " + startNumber),
                network.nowNanos());
        SwimNode node = new SwimNode(this, name, startNumber, id, swim);
        if (previous != null) {
            previous.isRunning = false;
        }
        nodes.put(name, node);
        nodesById.put(id, node);
        network.start(name, (from, bytes) -> node.receive(codec.decode(bytes)));
        node.scheduleNextTick();
        return node;
    }

    /** Terminates a node without notifying its peers. */
    void crash(String name) {
        network.crash(name);
        node(name).isRunning = false;
    }

    /** Gives a node the contact points through which it joins. */
    void setContactPoints(String name, List<String> contacts) {
        SwimNode node = node(name);
        node.executeAndScheduleNextTick(node.swim.setContactPoints(
                network.nowNanos(),
                contacts.stream()
                        .map(contact -> new ContactPoint(contact, PORT))
                        .toList()));
    }

    SwimNode node(String name) {
        SwimNode node = nodes.get(name);
        if (node == null) {
            throw new IllegalArgumentException("name must be the host name of a node, was " + name);
        }
        return node;
    }

    /** Returns the node with this id, even if it has terminated, or null if it never existed. */
    @Nullable
    SwimNode find(NodeId id) {
        return nodesById.get(id);
    }

    /** Returns the latest node at each address, running or not, sorted by name. */
    List<SwimNode> latestNodePerHost() {
        return List.copyOf(nodes.values());
    }

    List<SwimNode> runningNodes() {
        return nodes.values().stream().filter(node -> node.isRunning).toList();
    }

    /** Returns how many nodes have been started, including restarts. */
    int startedNodeCount() {
        return nodesById.size();
    }

    List<String> hostNames() {
        return List.copyOf(nodes.keySet());
    }

    /** Returns whether every running node sees exactly the running nodes as alive. */
    boolean isConverged() {
        List<NodeId> alive =
                runningNodes().stream().map(node -> node.id).sorted().toList();
        return runningNodes().stream().allMatch(node -> node.aliveMembers().equals(alive));
    }

    /**
     * Runs until {@link #isConverged} is true, checking every 100 ms. Returns false if that takes longer than
     * {@code limitNanos}.
     */
    boolean runUntilConverged(long limitNanos) {
        long deadline = network.nowNanos() + limitNanos;
        while (!isConverged()) {
            if (network.nowNanos() >= deadline) {
                return false;
            }
            network.runFor(100 * MILLISECOND);
        }
        return true;
    }

    void send(SwimNode from, NodeId to, Packet packet) {
        byte[] bytes = codec.encode(packet);
        invariants.checkAndCountSentPacket(from, to, packet, bytes.length);
        network.send(from.name, to.host(), bytes);
    }

    void onMemberChanged(SwimNode observingNode, Optional<MemberState> before, MemberState after) {
        observers.forEach(memberStateObserver -> memberStateObserver.onMemberChanged(observingNode, before, after));
    }

    long sumCounter(SwimCounter counter) {
        return nodes.values().stream()
                .mapToLong(node -> node.swim.count(counter))
                .sum();
    }

    /** Increments the coverage counter of each rare event that occurred in this run. */
    void countRareEventsThatOccurred(CoverageCounters coverage) {
        incrementIfPositive(coverage, "refuted", sumCounter(SwimCounter.REFUTATIONS));
        incrementIfPositive(coverage, "indirect-ack", sumCounter(SwimCounter.PROBES_ANSWERED_INDIRECTLY));
        incrementIfPositive(coverage, "void-probe", sumCounter(SwimCounter.PROBES_VOID));
        incrementIfPositive(coverage, "echo", sumCounter(SwimCounter.ECHOES));
        incrementIfPositive(coverage, "exchange", sumCounter(SwimCounter.EXCHANGES));
        incrementIfPositive(coverage, "witness", sumCounter(SwimCounter.WITNESSED));
        incrementIfPositive(coverage, "stale-fact", sumCounter(SwimCounter.STALE_FACTS));
        incrementIfPositive(coverage, "convicted", sumCounter(SwimCounter.CONVICTIONS));
        incrementIfPositive(coverage, "link-down", invariants.linksDown);
        incrementIfPositive(coverage, "isolated", invariants.isolations);
        incrementIfPositive(coverage, "confirmed", invariants.confirmations);
        incrementIfPositive(coverage, "replaced-run", invariants.replacements);
    }

    private static void incrementIfPositive(CoverageCounters coverage, String name, long count) {
        if (count > 0) {
            coverage.increment(name);
        }
    }

    /**
     * Describes, for failure messages, how each running node sees every node: alive, suspect, unreachable and so on.
     */
    String describeViews() {
        StringBuilder text = new StringBuilder();
        for (SwimNode node : runningNodes()) {
            text.append('\n')
                    .append(node)
                    .append(" at incarnation ")
                    .append(node.swim.incarnation())
                    .append(':');
            for (SwimNode other : latestNodePerHost()) {
                String status = node.statusOf(other.id).map(Enum::name).orElse("?");
                text.append(' ').append(other.name).append('=').append(status);
            }
        }
        return text.toString();
    }
}
