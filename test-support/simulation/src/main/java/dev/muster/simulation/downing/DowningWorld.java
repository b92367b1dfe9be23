package dev.muster.simulation.downing;

import dev.muster.faults.Delay;
import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.LinkFaults;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.lease.DeadMemberTracker.PortStatus;
import dev.muster.membership.lease.DowningRule;
import dev.muster.simulation.CoverageCounters;
import dev.muster.simulation.FaultPlanExecutor;
import dev.muster.simulation.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** One cluster on a virtual network: who runs where, and what must hold at every instant. */
public final class DowningWorld implements FaultPlanExecutor.NodeLifecycleHooks {
    static final long MILLISECOND = 1_000_000;
    static final String[] COVERAGE_EVENTS = {"downed", "crash-known", "lost", "unfenced", "refused-to-act", "left"};

    private static final int SHARDS = 4;
    private static final int LOST_CONNECTIONS = 3;
    private static final long RESTART_DELAY_NANOS = 1_000 * MILLISECOND;
    private static final long STEP_NANOS = 250 * MILLISECOND;

    final DowningRunPlan plan;
    final NodeTable nodeTable;
    final Set<DowningRule> disabledRules;
    final CoordinatorStateModel shards = new CoordinatorStateModel(SHARDS);
    final CoverageCounters coverage = CoverageCounters.of(COVERAGE_EVENTS);
    final VirtualNetwork<SimulatedFrame> network;
    final @Nullable FormationSetup formationSetup;
    final SimulatedRecordStore recordStore;
    private final BiFunction<DowningWorld, SimulatedDowningNode, SimulatedFailureDetector> detectorFactory;
    private final SplittableRandom random;
    private final @Nullable SimulatedDowningNode[] nodes;
    private final int[] startCounts;

    /** With a cheap stand-in for failure detection. */
    DowningWorld(long seed, DowningRunPlan plan, Set<DowningRule> disabledRules) {
        this(
                seed,
                plan,
                disabledRules,
                (world, node) -> new TimeoutDetector(
                        world.nodeTable, node.nodeIndex, plan.detectorTimeoutNanos(), node::localClockNanos));
    }

    /** With formation, too: nobody is of a cluster at first. */
    DowningWorld(long seed, DowningRunPlan plan, Set<DowningRule> disabledRules, FormationSetup formationSetup) {
        this(
                seed,
                plan,
                disabledRules,
                (world, node) -> new TimeoutDetector(
                        world.nodeTable, node.nodeIndex, plan.detectorTimeoutNanos(), node::localClockNanos),
                formationSetup);
    }

    DowningWorld(
            long seed,
            DowningRunPlan plan,
            Set<DowningRule> disabledRules,
            BiFunction<DowningWorld, SimulatedDowningNode, SimulatedFailureDetector> detectorFactory) {
        this(seed, plan, disabledRules, detectorFactory, null);
    }

    private DowningWorld(
            long seed,
            DowningRunPlan plan,
            Set<DowningRule> disabledRules,
            BiFunction<DowningWorld, SimulatedDowningNode, SimulatedFailureDetector> detectorFactory,
            @Nullable FormationSetup formationSetup) {
        this.formationSetup = formationSetup;
        this.plan = plan;
        this.detectorFactory = detectorFactory;
        this.disabledRules = disabledRules;
        this.nodeTable = new NodeTable(plan.addressCount(), BitMasks.CAPACITY / plan.addressCount());
        this.network = new VirtualNetwork<>(seed);
        this.random = network.random("world");
        this.nodes = new @Nullable SimulatedDowningNode[plan.addressCount()];
        this.startCounts = new int[plan.addressCount()];
        this.recordStore = new SimulatedRecordStore(this);
        network.setFaults(LinkFaults.quiet().withDelay(Delay.between(200_000, 500_000)));
        initializeCluster();
    }

    /** All who are there from the beginning are members, up, and know it. */
    private void initializeCluster() {
        List<SimulatedDowningNode> initialNodes = new ArrayList<>();
        for (int address = 0; address < plan.addressCount() - plan.lateStarters(); address++) {
            initialNodes.add(start(address));
        }
        if (formationSetup == null) {
            InstantBootstrap.formConvergedCluster(initialNodes);
        }
        for (int address = plan.addressCount() - plan.lateStarters(); address < plan.addressCount(); address++) {
            int lateAddress = address;
            network.scheduleAt(random.nextLong(plan.chaosNanos()), () -> startIfFree(lateAddress));
        }
        for (long leaveNanos : plan.leaveTimesNanos()) {
            network.scheduleAt(leaveNanos, this::makeRandomNodeLeave);
        }
        SplittableRandom losses = network.random("connections");
        losses.longs(LOST_CONNECTIONS, 0, plan.chaosNanos())
                .forEach(lossNanos -> network.scheduleAt(lossNanos, () -> closeRandomConnection(losses)));
    }

    private void makeRandomNodeLeave() {
        SimulatedDowningNode node = nodes[random.nextInt(nodes.length)];
        if (node != null && network.isRunning(node.name) && !network.isPaused(node.name)) {
            coverage.increment("left");
            node.leave();
        }
    }

    // ---- who runs

    private SimulatedDowningNode start(int address) {
        SimulatedDowningNode node =
                new SimulatedDowningNode(this, address + startCounts[address]++ * nodeTable.addressCount);
        nodes[address] = node;
        node.start();
        return node;
    }

    void startIfFree(int address) {
        if (nodes[address] == null && startCounts[address] * nodeTable.addressCount < nodeTable.nodeCount) {
            start(address);
        }
    }

    /** Whoever does not run is started. */
    void startAll() {
        for (int address = 0; address < nodeTable.addressCount; address++) {
            startIfFree(address);
        }
    }

    /** Its process ends by itself; whoever keeps it running starts it again. */
    void terminateAndRestart(SimulatedDowningNode node) {
        crash(node);
        network.scheduleAt(
                network.nowNanos() + RESTART_DELAY_NANOS, () -> startIfFree(nodeTable.addressOf(node.nodeIndex)));
    }

    /** Its process ends, and nobody starts it again. */
    void crash(SimulatedDowningNode node) {
        onProcessTerminated(nodeTable.addressOf(node.nodeIndex));
        network.crash(node.name);
    }

    private void onProcessTerminated(int address) {
        SimulatedDowningNode node = nodes[address];
        if (node != null) {
            node.terminate();
            nodes[address] = null;
            if (!plan.crashTakesHostDown()) {
                runningNodes().forEach(other -> closeConnection(other, node));
            }
        }
    }

    /** Its operating system tells the other end, if that is reached. */
    private void closeConnection(SimulatedDowningNode observer, SimulatedDowningNode peer) {
        if (!network.isCut(peer.name, observer.name)) {
            network.scheduleTimer(observer.name, MILLISECOND, () -> observer.onConnectionClosed(peer.nodeIndex));
        }
    }

    /** Something between two nodes ends a connection that both are still there for. */
    private void closeRandomConnection(SplittableRandom losses) {
        List<SimulatedDowningNode> running = runningNodes();
        if (!running.isEmpty()) {
            SimulatedDowningNode observer = running.get(losses.nextInt(running.size()));
            closeConnection(observer, running.get(losses.nextInt(running.size())));
        }
    }

    /** All that run now. */
    List<SimulatedDowningNode> runningNodes() {
        List<SimulatedDowningNode> running = new ArrayList<>();
        for (SimulatedDowningNode node : nodes) {
            if (node != null) {
                running.add(node);
            }
        }
        return running;
    }

    /** Who runs at {@code address} now. */
    Optional<SimulatedDowningNode> findNodeAt(int address) {
        return Optional.ofNullable(nodes[address]);
    }

    /** Whether there is no cluster left and it is up to {@code node} to form the next one, as formation would see to. */
    boolean shouldFormCluster(SimulatedDowningNode node) {
        List<SimulatedDowningNode> running = runningNodes();
        return running.get(0) == node && running.stream().noneMatch(each -> each.daemon.isMember());
    }

    /** Whether most of its members have it for one, too. What else it writes down as a coordinator, others never read. */
    boolean isRecognizedByMajority(SimulatedDowningNode node) {
        long members = node.daemon.gossip().members();
        long recognizingMembers = runningNodes().stream()
                .filter(other -> BitMasks.contains(members, other.nodeIndex))
                .filter(other -> other.daemon.gossip().isMember(node.nodeIndex))
                .count();
        return 2 * recognizingMembers > Long.bitCount(members);
    }

    private int addressOf(String name) {
        for (int address = 0; address < nodeTable.addressCount; address++) {
            if (NodeTable.hostName(address).equals(name)) {
                return address;
            }
        }
        throw new IllegalArgumentException("name must be the host name of a node, was " + name);
    }

    @Override
    public void restart(String name) {
        onProcessTerminated(addressOf(name));
        startIfFree(addressOf(name));
    }

    @Override
    public void onFaultStarted(Fault fault) {
        if (fault.effect() instanceof Effect.Crash crash) {
            onProcessTerminated(addressOf(crash.name()));
        }
    }

    SimulatedFailureDetector createDetector(SimulatedDowningNode node) {
        return detectorFactory.apply(this, node);
    }

    /** What becomes of an attempt to connect to where {@code nodeIndex} listens. */
    PortStatus probePort(SimulatedDowningNode from, int nodeIndex) {
        int address = nodeTable.addressOf(nodeIndex);
        String hostName = NodeTable.hostName(address);
        boolean isCut = network.isCut(from.name, hostName) || network.isCut(hostName, from.name);
        SimulatedDowningNode listener = nodes[address];
        if (isCut) {
            return plan.portStatusAcrossCuts();
        } else if (listener == null) {
            return plan.crashTakesHostDown() ? PortStatus.INCONCLUSIVE : PortStatus.REFUSED;
        }
        return PortStatus.OPEN;
    }

    // ---- its course

    /** Runs until all faults have ended. */
    void runFaultPeriod() {
        FaultPlanExecutor.schedulePlan(plan.faults(), network, this);
        network.runUntil(plan.chaosNanos());
    }

    /** Runs until all is well, which must be so within a bound; returns how long that took. */
    long runUntilRecovered() {
        long startNanos = network.nowNanos();
        while (!isRecovered()) {
            if (network.nowNanos() - startNanos > plan.maxRecoveryNanos()) {
                throw new DowningViolationException("the cluster has not recovered " + plan.maxRecoveryNanos() / 1e9
                        + " s after the faults" + runningNodes());
            }
            network.runFor(STEP_NANOS);
        }
        return network.nowNanos() - startNanos;
    }

    /** Whether all who run are up in the eyes of all, may act, and have every shard between them. */
    private boolean isRecovered() {
        List<SimulatedDowningNode> running = runningNodes();
        long all = 0;
        long served = 0;
        for (SimulatedDowningNode node : running) {
            all |= BitMasks.of(node.nodeIndex);
            served |= node.hasLease() ? node.hostedShards() : 0;
        }
        long expectedMembers = all;
        return !running.isEmpty()
                && running.stream()
                        .allMatch(node -> node.hasLease()
                                && node.daemon.gossip().members() == expectedMembers
                                && node.daemon.gossip().membersIn(Phase.UP) == expectedMembers)
                && Long.bitCount(served) == shards.count();
    }

    /** What {@code simulation} breaks, and when. */
    Optional<String> catchViolation(Runnable simulation) {
        try {
            simulation.run();
            return Optional.empty();
        } catch (DowningViolationException violation) {
            return Optional.of(network.nowNanos() / 1e9 + " s: " + violation.getMessage());
        } catch (RuntimeException | AssertionError failure) {
            return Optional.of(network.nowNanos() / 1e9 + " s: unexpected exception: " + failure);
        }
    }

    // ---- what must hold

    /** The entities of a node act, as far as it lets them. */
    void onEntityActivity(SimulatedDowningNode node) {
        if (node.hostedShards() != 0 && !node.hasLease()) {
            coverage.increment("refused-to-act");
        }
        checkSingleOwner(node);
    }

    /** No entity may be able to act in two places. */
    void checkSingleOwner(SimulatedDowningNode node) {
        long hosted = node.hostedShards();
        if (hosted == 0 || !node.hasLease() || (formationSetup != null && !formationSetup.hasStore())) {
            return;
        }
        for (SimulatedDowningNode other : nodes) {
            if (other != null && other != node && (other.hostedShards() & hosted) != 0 && other.hasLease()) {
                throw new DowningViolationException("nodes " + node.nodeIndex + " and " + other.nodeIndex
                        + " both act for the same shard" + runningNodes());
            }
            if (other != null
                    && other.hasLease()
                    && (node.daemon.gossip().members() & other.daemon.gossip().members()) == 0) {
                throw new DowningViolationException("nodes " + node.nodeIndex + " and " + other.nodeIndex
                        + " act for two clusters" + runningNodes());
            }
        }
    }

    void checkFencedNodeHasNoLease(SimulatedDowningNode decider, int victim) {
        SimulatedDowningNode node = nodes[nodeTable.addressOf(victim)];
        if (node != null && node.nodeIndex == victim && node.hasLease()) {
            throw new DowningViolationException("node " + victim + " was fenced by node " + decider.nodeIndex
                    + " while it holds a lease" + runningNodes());
        }
    }

    /** Whoever sees the same names the same victims in the same order. */
    void checkDecision(SimulatedDowningNode decider, Decision decision) {
        coverage.increment(
                switch (decision.ground()) {
                    case CRASH -> "crash-known";
                    case SPLIT -> "downed";
                    case LOST, REMOVED, NO_LEASE -> "lost";
                });
        List<NodeId> ordered = List.copyOf(new TreeSet<>(decision.victims()));
        if (!decision.isOwnEnd() && !decision.victims().equals(ordered)) {
            throw new DowningViolationException("node " + decider.nodeIndex + " lists the victims as "
                    + decision.victims() + " instead of in sorted order " + ordered);
        }
    }

    void checkNotSelfRemoved(SimulatedDowningNode observer, long removedNodes) {
        if (removedNodes != 0 && BitMasks.contains(removedNodes, observer.nodeIndex)) {
            throw new DowningViolationException("node " + observer.nodeIndex + " has removed itself");
        }
    }

    /** Something that must never happen. */
    public static final class DowningViolationException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public DowningViolationException(String message) {
            super(message);
        }
    }
}
