package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.FaultyNetwork;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.testkit.limits.FillableDisk;
import dev.muster.testkit.network.NodeAttachments;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.RemoteCall;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real JVMs on this machine, started for one test method and ended after it. Thread safe.
 *
 * <p>Nothing here sleeps and hopes: every wait is for a condition, has a deadline, and says on failure what every node
 * believed. What nodes see they push by themselves; a wait looks again with each event. A deadline moves by the time that
 * the machine stood still, and does not pass while a node is debugged.
 */
public final class Cluster implements AutoCloseable {
    /** How long waits last that do not say: generous, for a busy machine; a condition that holds ends them at once. */
    public static final Duration PATIENCE = Duration.ofMinutes(3);

    /** How long a node may take to say who hosts an entity, before the next is asked. */
    private static final Duration OWNER_TIMEOUT = Duration.ofSeconds(3);

    private final ClusterResources resources;
    private final ClusterSettings settings;
    private final TestRecorder recorder;
    private final NodeAttachments attachments;
    private final NodeLauncher launcher;
    private final ClusterFaults faults;
    private final NodeFaultExecutor nodeFaults;
    private final @Nullable Network network;
    private final @Nullable ClusterDisk disk;
    private final ClusterDiagnostics diagnostics;
    private final ConditionWaiter waiter;
    private final List<ClusterNode> nodes = new CopyOnWriteArrayList<>();

    Cluster(ClusterResources resources) {
        this.resources = resources;
        this.settings = resources.settings();
        this.recorder = resources.recorder();
        this.attachments = resources.attachments();
        this.launcher = new NodeLauncher(settings, resources.conductor(), attachments, recorder);
        FaultyNetwork faultyNetwork = resources.network();
        this.faults =
                new ClusterFaults(settings.faults(), faultyNetwork, attachments::nodeNames, recorder, settings.seed());
        this.nodeFaults = new NodeFaultExecutor(this, faults);
        this.network = faultyNetwork == null ? null : new Network(faultyNetwork, faults);
        FillableDisk fillableDisk = resources.disk();
        this.disk = fillableDisk == null ? null : new ClusterDisk(fillableDisk, recorder);
        this.diagnostics = new ClusterDiagnostics(nodes, resources, faults);
        this.waiter = new ConditionWaiter(recorder.events(), diagnostics);
    }

    /** Starts the first nodes; on failure the cluster is to be closed. */
    void startInitialNodes() {
        switch (settings.formation()) {
            case FIRST_ALONE -> {
                start();
                List<String> others = settings.initialNodeNames().subList(1, settings.nodes());
                nodes.addAll(ParallelTasks.map(others, name -> launch(name, process -> createNode(name, process))));
            }
            case TOGETHER -> {
                settings.initialNodeNames().forEach(attachments::getOrAttach);
                List<JvmProcess<Node>> booted = ParallelTasks.map(settings.initialNodeNames(), launcher::forkIdle);
                nodes.addAll(ParallelTasks.map(booted, process -> {
                    launcher.startNodeIn(process);
                    return createNode(process.name(), process);
                }));
            }
        }
    }

    /** As {@link #start()}, with that release. */
    public synchronized ClusterNode start(Release release) {
        launcher.setRelease(nextName(), release);
        return start();
    }

    private String nextName() {
        return "n" + (nodes.size() + 1);
    }

    /** Starts one more node and returns once it is up; the new node has the next name. */
    public synchronized ClusterNode start() {
        String name = nextName();
        return launch(name, process -> {
            ClusterNode node = createNode(name, process);
            nodes.add(node);
            return node;
        });
    }

    private ClusterNode createNode(String name, JvmProcess<Node> process) {
        return new ClusterNode(this, name, attachments.getOrAttach(name).address(), process);
    }

    /** Starts the JVM of a node and hands it over once the node is up. */
    <R> R launch(String name, Function<JvmProcess<Node>, R> wrapper) {
        attachments.getOrAttach(name);
        faults.applyToNetwork();
        return launcher.join(
                name, () -> callableMembers().map(ClusterNode::address).toList(), wrapper);
    }

    /** All nodes in the order of their first start, running or not. */
    public List<ClusterNode> nodes() {
        return List.copyOf(nodes);
    }

    /**
     * The nodes of these names, in this order.
     *
     * @throws IllegalArgumentException if there is none of one of the names
     */
    public List<ClusterNode> nodes(String... names) {
        return Arrays.stream(names).map(this::node).toList();
    }

    /** The nodes whose JVM runs, paused ones included. */
    public List<ClusterNode> living() {
        return nodes.stream().filter(ClusterNode::isAlive).toList();
    }

    /** The nodes that can be called: their JVM runs and is not paused. */
    public List<ClusterNode> awake() {
        return living().stream().filter(node -> !node.isPaused()).toList();
    }

    /** Those that can be called and have not ended themselves. */
    private Stream<ClusterNode> callableMembers() {
        return awake().stream().filter(node -> !node.isTerminated());
    }

    /**
     * The node of that name.
     *
     * @throws IllegalArgumentException if there is none
     */
    public ClusterNode node(String name) {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("name must be one of " + nodes + ", was " + name));
    }

    /**
     * A running node that is neither {@code node} nor paused, and has not ended itself as a downed one does.
     *
     * @throws IllegalStateException if there is none
     */
    public ClusterNode anyOther(ClusterNode node) {
        return callableMembers()
                .filter(other -> other != node)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("No node other than " + node + " is running"));
    }

    /** Stops each node and starts it again, one after the other, each only after all see the one before up again. */
    public void rollingRestart() {
        for (ClusterNode node : nodes()) {
            node.stop();
            awaitAllUp();
            node.restart();
            awaitAllUp();
        }
    }

    /**
     * Ends all faults, resumes paused nodes, and starts every node again that does not run or is no member any more, as a
     * downed node, all of them at the same time. Does so again if more of them end meanwhile, as by a decision that was
     * under way. Returns once all nodes are up and see each other.
     *
     * @throws AssertionError if they are not all up after eight tries of 25 s each
     */
    public void recover() {
        faults.activeHandles().forEach(FaultInForce::heal);
        nodeFaults.await(PATIENCE);
        new ClusterRecovery(this).run();
    }

    /**
     * Waits until every running node sees exactly the running nodes, all of them up and reachable. A paused node runs, but
     * is not asked. As every wait it fails at once when a node has ended by itself: {@link ClusterNode#awaitExit}.
     */
    public void awaitAllUp() {
        awaitAllUp(PATIENCE);
    }

    /** As {@link #awaitAllUp()}, with its own deadline. */
    public void awaitAllUp(Duration timeout) {
        List<String> expected = View.expectedLines(living());
        await("every running node sees " + expected, timeout, () -> View.allSeeExactly(awake(), living()));
    }

    /** Waits until each of {@code expectedNodes} sees exactly these, all of them up and reachable. */
    public void awaitUp(Collection<ClusterNode> expectedNodes, Duration timeout) {
        await(
                "each of " + expectedNodes + " sees " + View.expectedLines(expectedNodes),
                timeout,
                () -> View.allSeeExactly(expectedNodes, expectedNodes));
    }

    /**
     * The running node that hosts an entity; waits until one does. An entity, and all that share its shard, has no host
     * before the first message to it: send one first.
     *
     * @throws AssertionError if none does within {@link #PATIENCE}
     */
    public ClusterNode ownerOf(Class<?> type, String id) {
        String description = "a running node hosts " + type.getSimpleName() + " " + id;
        return waiter.awaitValue(description, PATIENCE, () -> findOwner(type, id));
    }

    /** One that is cut off may not know; then the next is asked. */
    private Optional<ClusterNode> findOwner(Class<?> type, String id) {
        return callableMembers()
                .map(member -> member.call(node -> node.where(type, id)
                        .toCompletableFuture()
                        .get(OWNER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .map(NodeId::address)
                        .orElse("")))
                .flatMap(address ->
                        living().stream().filter(node -> node.address().equals(address)))
                .findFirst();
    }

    /**
     * Waits until {@code condition} holds. A condition that throws does not hold yet.
     *
     * @param description the condition in words, for the message
     * @throws AssertionError if it does not hold within that time; says what every node believed
     */
    public void await(String description, Duration timeout, BooleanSupplier condition) {
        recorder.recordAction("wait until " + description);
        waiter.awaitCondition(description, timeout, condition);
        recorder.recordAction("now " + description);
    }

    /**
     * Watches {@code condition} for {@code duration}: it must hold now, at the end, and whenever it is looked at between, about
     * every 100 ms. A condition that throws does not hold.
     *
     * @param description the condition in words, for the message
     * @throws AssertionError at once when it does not hold; says what every node believed
     */
    public void during(String description, Duration duration, BooleanSupplier condition) {
        recorder.recordAction("watch for " + duration.toMillis() / 1000.0 + " s that " + description);
        waiter.assertHoldsFor(description, duration, condition);
    }

    /** Waits, at most {@link #PATIENCE}, until {@code condition} holds on every running node that is not paused. */
    public void awaitOnAll(String description, RemoteCall<Node, Boolean> condition) {
        await(description, PATIENCE, () -> awake().stream().allMatch(node -> node.call(condition)));
    }

    /** What nodes have pushed, in the order of arrival; the last 10,000 events. */
    public List<ClusterEvent> events() {
        return recorder.events().events();
    }

    /**
     * The first event as {@code predicate}, of those that nodes have pushed since the test began and those that they push
     * within that time.
     *
     * @param description the event in words, for the message
     * @throws AssertionError if none comes within that time; says what every node believed
     */
    public ClusterEvent awaitEvent(String description, Duration timeout, Predicate<ClusterEvent> predicate) {
        recorder.recordAction("wait for " + description);
        return waiter.awaitValue(description, timeout, () -> recorder.events().findFirst(predicate));
    }

    /**
     * The network between the nodes, to put faults on.
     *
     * @throws IllegalStateException if {@link ClusterTest#faults} declares none on links
     */
    public Network network() {
        if (network == null) {
            throw new IllegalStateException(
                    "This cluster runs on plain loopback and cannot inject network faults. Declare "
                            + "the faults that the test uses, such as @ClusterTest(faults = FaultKind.PARTITION)");
        }
        return network;
    }

    /**
     * The disk to which all nodes write their journal.
     *
     * @throws IllegalStateException if {@link ClusterTest#faults} lacks {@code FaultKind.DISK_FULL}
     */
    public ClusterDisk disk() {
        requireDeclared(FaultKind.DISK_FULL);
        if (disk == null) {
            throw new AssertionError("DISK_FULL is declared, but no disk was mounted");
        }
        return disk;
    }

    void requireDeclared(FaultKind kind) {
        settings.faults().requireDeclared(kind);
    }

    boolean isDeclared(FaultKind kind) {
        return settings.faults().contains(kind);
    }

    /**
     * Begins to carry out a plan; its times count from now. Nodes that it crashes are started again when the fault ends. A
     * disk is shared by all nodes, so that it is full for all of them.
     *
     * @throws IllegalArgumentException if it names a node that does not exist, or a fault for the simulator only; nothing has
     *     begun then
     * @throws IllegalStateException if it holds a kind of fault that {@link ClusterTest#faults} lacks; nothing has begun then
     */
    public PlanRun run(FaultPlan plan) {
        faults.requireUsable(plan);
        recorder.recordAction("begin a plan of " + plan.faults().size() + " faults");
        return nodeFaults.startPlan(plan);
    }

    /** Carries out a plan, and {@code workload} once in this thread meanwhile; returns when both are over. */
    public void runUnder(FaultPlan plan, Runnable workload) {
        PlanRun run = run(plan);
        workload.run();
        run.await();
    }

    /** Writes a line into the timeline of the test, {@code timeline.txt}. */
    public void note(String text) {
        recorder.recordAction(text);
    }

    /** The seed of all chance in this test: {@code -Dcluster.seed}, or drawn and printed. */
    public long seed() {
        return settings.seed();
    }

    /** Where the test's logs and data are, and where the reports go when it fails. */
    public Path folder() {
        return settings.directory();
    }

    /** What every node says the members are, one line per node. */
    public String beliefs() {
        return diagnostics.describeViews();
    }

    /** Throws an {@link AssertionError} that says how a node has ended, if one has but by this test. */
    void requireNoUnexpectedExit() {
        diagnostics.requireNoUnexpectedExit();
    }

    TestRecorder recorder() {
        return recorder;
    }

    ClusterFaults faults() {
        return faults;
    }

    ClusterResources resources() {
        return resources;
    }

    NodeLauncher launcher() {
        return launcher;
    }

    void onNodeExited(ClusterNode node) {
        attachments.onNodeNotCallable(node.name());
        recorder.events().wakeWaiters();
    }

    /** Kills every node; then ends the network and all else that was set up for the test. */
    @Override
    public void close() {
        nodeFaults.close();
        nodes.forEach(ClusterNode::expectExit);
        resources.close();
    }

    @Override
    public String toString() {
        return nodes.toString();
    }
}
