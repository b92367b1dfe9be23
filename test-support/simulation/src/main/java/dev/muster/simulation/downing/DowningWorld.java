package dev.muster.simulation.downing;

import dev.muster.faults.Delay;
import dev.muster.faults.Effect;
import dev.muster.faults.Fault;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.record.RecordChallenge;
import dev.muster.membership.rules.DowningRule;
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

/**
 * A simulated cluster on a virtual network. It starts, crashes and restarts the nodes, runs the fault plan, and checks
 * the safety invariants of downing throughout the run.
 */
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
    final OwnershipChecker checker = new OwnershipChecker(this);
    private final BiFunction<DowningWorld, SimulatedDowningNode, SimulatedFailureDetector> detectorFactory;
    private final SplittableRandom random;
    private final @Nullable SimulatedDowningNode[] nodes;
    private final int[] startCounts;
    private boolean areAddressFaultsActive;

    /** The addresses at which the supervisor starts no node, as a bit mask. */
    long closedAddresses;

    /**
     * The nodes that become voters only after their start, as a bit mask. The others behave like plain Pekko nodes,
     * and count every member that is up.
     */
    long slowStarters;

    /** The upper bound on the time from when one of the {@link #slowStarters} is up until its start has finished. */
    long maxStartNanos = 1;

    /** The addresses whose proxy refuses the connections from and to them, as a bit mask. */
    long refusingProxies;

    /** Checks why nodes stop, in the runs that know whether a node deserves to. */
    @Nullable
    ExitChecker exitChecker;

    /** Creates a formed cluster that uses the cheap {@link TimeoutDetector} for failure detection. */
    DowningWorld(long seed, DowningRunPlan plan, Set<DowningRule> disabledRules) {
        this(
                seed,
                plan,
                disabledRules,
                (world, node) -> new TimeoutDetector(
                        world.nodeTable, node.nodeIndex, plan.detectorTimeoutNanos(), node::localClockNanos));
    }

    /**
     * Creates a simulation in which the nodes start outside any cluster and must form one with the production formation
     * protocol.
     */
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

    DowningWorld(
            long seed,
            DowningRunPlan plan,
            Set<DowningRule> disabledRules,
            BiFunction<DowningWorld, SimulatedDowningNode, SimulatedFailureDetector> detectorFactory,
            @Nullable FormationSetup formationSetup) {
        this.formationSetup = formationSetup;
        this.plan = plan;
        this.detectorFactory = detectorFactory;
        this.disabledRules = disabledRules;
        int clonedAddress = plan.addressFaults().clonedAddress();
        int hostCount = plan.addressCount() + (clonedAddress == AddressFaults.NO_CLONE ? 0 : 1);
        this.nodeTable = new NodeTable(hostCount, BitMasks.CAPACITY / hostCount, clonedAddress);
        this.network = new VirtualNetwork<>(seed);
        this.random = network.newRandomStream("world");
        this.nodes = new @Nullable SimulatedDowningNode[hostCount];
        this.startCounts = new int[hostCount];
        this.recordStore = new SimulatedRecordStore(this);
        network.setFaults(LinkFaults.quiet().withDelay(Delay.between(200_000, 500_000)));
        initializeCluster();
    }

    /**
     * Starts the initial nodes and schedules late starts, leaves and lost connections. Unless formation is simulated,
     * the initial nodes begin as a converged cluster.
     */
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
            network.scheduleAt(random.nextLong(plan.chaosNanos()), () -> startNodeIfAddressFree(lateAddress));
        }
        for (long leaveNanos : plan.leaveTimesNanos()) {
            network.scheduleAt(leaveNanos, this::makeRandomNodeLeave);
        }
        SplittableRandom losses = network.newRandomStream("connections");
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

    // ---- node lifecycle

    private SimulatedDowningNode start(int address) {
        SimulatedDowningNode node =
                new SimulatedDowningNode(this, address + startCounts[address]++ * nodeTable.addressCount);
        nodes[address] = node;
        node.start();
        return node;
    }

    void startNodeIfAddressFree(int address) {
        boolean mayRun = address < plan.addressCount() || areAddressFaultsActive;
        if (mayRun
                && nodes[address] == null
                && hasStartsLeft(address)
                && !BitMasks.contains(closedAddresses, address)) {
            start(address);
        }
    }

    boolean hasStartsLeft(int address) {
        return startCounts[address] * nodeTable.addressCount < nodeTable.nodeCount;
    }

    /** Starts a node at every address that has none. */
    void startNodesAtFreeAddresses() {
        for (int address = 0; address < nodeTable.addressCount; address++) {
            startNodeIfAddressFree(address);
        }
    }

    /** Handles a node that shuts itself down. A simulated supervisor restarts it after a delay. */
    void terminateAndRestart(SimulatedDowningNode node) {
        crash(node);
        network.scheduleAt(
                network.nowNanos() + RESTART_DELAY_NANOS,
                () -> startNodeIfAddressFree(nodeTable.addressOf(node.nodeIndex)));
    }

    /** Terminates a node without restarting it. */
    void crash(SimulatedDowningNode node) {
        unregisterNodeAndCloseConnections(nodeTable.addressOf(node.nodeIndex));
        network.crash(node.name);
    }

    private void unregisterNodeAndCloseConnections(int address) {
        SimulatedDowningNode node = nodes[address];
        if (node != null) {
            node.terminate();
            nodes[address] = null;
            if (!plan.crashTakesHostDown()) {
                runningNodes().forEach(other -> notifyConnectionClosed(other, node));
            }
        }
    }

    /**
     * Notifies the {@code observer} node that its connection to {@code peer} was closed, unless the network between
     * them is cut.
     */
    private void notifyConnectionClosed(SimulatedDowningNode observer, SimulatedDowningNode peer) {
        if (!network.isCut(peer.name, observer.name)) {
            network.scheduleTimer(observer.name, MILLISECOND, () -> observer.onConnectionClosed(peer.nodeIndex));
        }
    }

    /** Closes a connection between two running nodes, as a proxy or firewall might. */
    private void closeRandomConnection(SplittableRandom losses) {
        List<SimulatedDowningNode> running = runningNodes();
        if (!running.isEmpty()) {
            SimulatedDowningNode observer = running.get(losses.nextInt(running.size()));
            notifyConnectionClosed(observer, running.get(losses.nextInt(running.size())));
        }
    }

    List<SimulatedDowningNode> runningNodes() {
        List<SimulatedDowningNode> running = new ArrayList<>();
        for (SimulatedDowningNode node : nodes) {
            if (node != null) {
                running.add(node);
            }
        }
        return running;
    }

    Optional<SimulatedDowningNode> findRunningNode(int nodeIndex) {
        return findNodeAt(nodeTable.addressOf(nodeIndex)).filter(node -> node.nodeIndex == nodeIndex);
    }

    /** Returns whether {@code observer} can prove through a file lock that the given node has exited. */
    boolean isLockReleased(SimulatedDowningNode observer, int nodeIndex) {
        boolean sharesLocks = switch (plan.addressFaults().exitProof()) {
            case SHARED_LOCKS -> true;
            case LOCKS_PER_HOST, DIRECT_CONNECTIONS ->
                nodeTable.addressOf(observer.nodeIndex) == nodeTable.addressOf(nodeIndex);
            case NONE -> false;
        };
        return sharesLocks && findRunningNode(nodeIndex).isEmpty();
    }

    /** Returns the node that currently runs at the address, if any. */
    Optional<SimulatedDowningNode> findNodeAt(int address) {
        return Optional.ofNullable(nodes[address]);
    }

    /**
     * Returns whether this node should form a new cluster, which is the case if no running node is a member and this
     * node has the lowest address. Runs that omit the real formation protocol use this rule instead.
     */
    boolean shouldFormCluster(SimulatedDowningNode node) {
        List<SimulatedDowningNode> running = runningNodes();
        return running.get(0) == node && running.stream().noneMatch(each -> each.daemon.isMember());
    }

    /**
     * Returns whether a majority of the members in this node's view are running and list this node as a member. Only
     * then may it act as the shard coordinator, because the others would otherwise never read its shard assignments.
     */
    boolean isMemberInMajorityOfViews(SimulatedDowningNode node) {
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
        unregisterNodeAndCloseConnections(addressOf(name));
        startNodeIfAddressFree(addressOf(name));
    }

    @Override
    public void updateNodeStateAfterFaultStart(Fault fault) {
        if (fault.effect() instanceof Effect.Crash crash) {
            unregisterNodeAndCloseConnections(addressOf(crash.name()));
        }
    }

    SimulatedFailureDetector createDetector(SimulatedDowningNode node) {
        return detectorFactory.apply(this, node);
    }

    /** Returns the result of an attempt to connect to the port of the given node. */
    PortStatus probePort(SimulatedDowningNode from, int nodeIndex) {
        int address = nodeTable.addressOf(nodeIndex);
        String hostName = NodeTable.hostName(address);
        boolean isCut = network.isCut(from.name, hostName) || network.isCut(hostName, from.name);
        SimulatedDowningNode listener = nodes[address];
        if (isCut) {
            return plan.addressFaults().portStatusAcrossCuts();
        } else if (isRefusedByProxy(from.nodeIndex, nodeIndex)) {
            return PortStatus.REFUSED;
        } else if (listener == null) {
            boolean isDirect = plan.addressFaults().exitProof() == AddressFaults.ExitProof.DIRECT_CONNECTIONS;
            PortStatus refusal = isDirect ? PortStatus.REFUSED_DIRECTLY : PortStatus.REFUSED;
            return plan.crashTakesHostDown() ? PortStatus.INCONCLUSIVE : refusal;
        }
        return PortStatus.OPEN;
    }

    boolean isRefusedByProxy(int fromIndex, int toIndex) {
        return BitMasks.contains(refusingProxies, nodeTable.addressOf(fromIndex))
                || BitMasks.contains(refusingProxies, nodeTable.addressOf(toIndex));
    }

    // ---- phases of a run

    /** Schedules the fault plan and runs until all faults have ended. */
    void runFaultPeriod() {
        FaultPlanExecutor.schedulePlan(plan.faults(), network, this);
        startAddressFaults(plan.chaosNanos());
        network.runUntil(plan.chaosNanos());
    }

    /** Lets DNS give wrong answers and a clone run until {@code endNanos}, as far as the plan includes them. */
    void startAddressFaults(long endNanos) {
        areAddressFaultsActive = true;
        network.scheduleAt(endNanos - 1, () -> areAddressFaultsActive = false);
        // Each failed request restarts a challenge, so recovery has a time limit only if the store works.
        network.scheduleAt(endNanos + RecordChallenge.MIN_WAIT.toNanos(), recordStore::makeReliable);
        if (plan.addressFaults().clonedAddress() != AddressFaults.NO_CLONE) {
            int cloneHost = plan.addressCount();
            network.scheduleAt(
                    random.nextLong(network.nowNanos(), endNanos - 1), () -> startNodeIfAddressFree(cloneHost));
            network.scheduleAt(endNanos - 1, () -> findNodeAt(cloneHost).ifPresent(this::crash));
        }
    }

    boolean isDnsWrong() {
        return areAddressFaultsActive && plan.addressFaults().hasWrongDns();
    }

    /**
     * Runs until the cluster has recovered, and returns the elapsed nanoseconds. Throws a
     * {@link DowningViolationException} if that exceeds the plan's limit.
     */
    long runUntilRecovered() {
        long startNanos = network.nowNanos();
        boolean hasStore = formationSetup != null && formationSetup.hasStore();
        long limitNanos = plan.maxRecoveryNanos() + (hasStore ? 2 * RecordChallenge.MIN_WAIT.toNanos() : 0);
        while (!isRecovered()) {
            if (network.nowNanos() - startNanos > limitNanos) {
                throw new DowningViolationException(
                        "the cluster has not recovered " + limitNanos / 1e9 + " s after the faults" + runningNodes());
            }
            network.runFor(STEP_NANOS);
        }
        return network.nowNanos() - startNanos;
    }

    /**
     * Returns whether every running node holds a lease and sees exactly the running nodes as up, and every shard is
     * served.
     */
    boolean isRecovered() {
        List<SimulatedDowningNode> running = runningNodes();
        long all = 0;
        long served = 0;
        for (SimulatedDowningNode node : running) {
            all |= BitMasks.of(node.nodeIndex);
            served |= node.hasLease() ? node.hostedShardsMask() : 0;
        }
        long expectedMembers = all;
        return !running.isEmpty()
                && running.stream()
                        .allMatch(node -> node.hasLease()
                                && node.daemon.gossip().members() == expectedMembers
                                && node.daemon.gossip().memberMaskIn(Phase.UP) == expectedMembers)
                && Long.bitCount(served) == shards.shardCount();
    }

    /**
     * Runs the simulation and returns its violation or unexpected exception with the virtual time, or empty if it
     * passed.
     */
    Optional<String> runAndCatchViolation(Runnable simulation) {
        try {
            simulation.run();
            return Optional.empty();
        } catch (DowningViolationException violation) {
            return Optional.of(network.nowNanos() / 1e9 + " s: " + violation.getMessage());
        } catch (RuntimeException | AssertionError failure) {
            return Optional.of(network.nowNanos() / 1e9 + " s: unexpected exception: " + failure);
        }
    }

    // ---- invariants

    /**
     * Simulates the node's entities trying to handle a message. Counts the attempt as rejected if the node has no
     * lease, and otherwise checks that no other node serves the same shards.
     */
    void simulateEntityMessageAndCheckOwnership(SimulatedDowningNode node) {
        if (node.hostedShardsMask() != 0 && !node.hasLease()) {
            coverage.increment("refused-to-act");
        }
        checker.check(node);
    }

    /**
     * Counts a downing decision by its cause, and checks that the nodes to be downed are listed in sorted order, so
     * that all nodes with the same view down them in the same order.
     */
    void countDecisionAndCheckVictimOrder(SimulatedDowningNode decider, Decision decision) {
        coverage.increment(
                switch (decision.ground()) {
                    case CRASH -> "crash-known";
                    case SPLIT -> "downed";
                    case LOST, REMOVED, NO_LEASE -> "lost";
                });
        if (exitChecker != null) {
            exitChecker.checkDecision(decider, decision);
        }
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

    /** Thrown when a simulation violates a safety or recovery guarantee of downing. */
    public static final class DowningViolationException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public DowningViolationException(String message) {
            super(message);
        }
    }
}
