package dev.muster.testkit;

import dev.muster.faults.Attachment;
import dev.muster.faults.ConnectionType;
import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.Internal;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.testkit.limits.FillableDisk;
import dev.muster.testkit.monitor.ClusterMonitor;
import dev.muster.testkit.network.NodeAttachments;
import dev.muster.testkit.pekko.ArteryConnections;
import dev.muster.testkit.process.JvmProcess;
import dev.muster.testkit.process.ProcessGoneException;
import dev.muster.testkit.process.ProcessPausedException;
import dev.muster.testkit.process.RemoteCall;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real JVMs on this machine, which is started for one test method and shut down after it. Declare it as a
 * parameter of a method in a {@link ClusterTest}:
 *
 * <pre>{@code
 * cluster.awaitAllUp();
 * ClusterNode victim = cluster.node("n2");
 * victim.kill();
 * victim.restart();
 * cluster.awaitAllUp();
 * }</pre>
 *
 * <p>Every wait has a condition and a timeout. Nodes push their membership events to the test, and each event causes
 * the condition to be evaluated again. A wait that times out reports each node's view of the membership. Timeouts are
 * extended by the time for which the host stalled, and are suspended while a node is being debugged.
 *
 * <p>This class is thread safe.
 */
public final class Cluster implements AutoCloseable {
    /**
     * The default timeout of waits: three minutes. It is generous to allow for a busy machine; a wait returns as soon
     * as its condition holds.
     */
    public static final Duration PATIENCE = Duration.ofMinutes(3);

    /** The timeout for asking one node which member hosts an entity. */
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
    private final AtomicInteger workloadCount = new AtomicInteger();

    Cluster(ClusterResources resources) {
        this.resources = resources;
        this.settings = resources.settings();
        this.recorder = resources.recorder();
        this.attachments = resources.attachments();
        this.launcher = new NodeLauncher(settings, resources.conductor(), attachments, recorder);
        FaultyNetwork faultyNetwork = resources.network();
        this.faults = new ClusterFaults(
                settings.faults(),
                faultyNetwork,
                attachments::nodeNames,
                this::selectConnections,
                recorder,
                settings.seed());
        this.nodeFaults = new NodeFaultExecutor(this, faults);
        this.network = faultyNetwork == null ? null : new Network(faultyNetwork, attachments, faults);
        FillableDisk fillableDisk = resources.disk();
        this.disk = fillableDisk == null ? null : new ClusterDisk(fillableDisk, recorder);
        this.diagnostics = new ClusterDiagnostics(nodes, resources, faults);
        this.waiter = new ConditionWaiter(recorder.events(), diagnostics);
    }

    /** Selects all connections if their sender cannot be asked, because it is paused, starting or not a node. */
    private IntPredicate selectConnections(Direction direction, ConnectionType type) {
        Optional<ClusterNode> sender = callableMembers()
                .filter(node -> node.name().equals(direction.from()))
                .findFirst();
        if (type == ConnectionType.ALL || sender.isEmpty()) {
            return sourcePort -> true;
        }
        Attachment target = attachments.getOrAttach(direction.to());
        String host = target.host();
        int port = target.port();
        try {
            List<Integer> ports = sender.get()
                    .call(node -> ArteryConnections.sourcePorts(Adapter.toClassic(node.system()), type, host, port));
            return ports::contains;
        } catch (ProcessGoneException | ProcessPausedException concurrentFault) {
            return sourcePort -> true;
        }
    }

    /**
     * Makes the nodes use the PostgreSQL database at the given JDBC URL as their store. Unlike with
     * {@code -Dcluster.postgresql}, the test's JVM need not reach the database, and the kit drops nothing afterward.
     *
     * @throws IllegalStateException if a node has already started; see {@link ClusterTest#autoStart}
     */
    public void usePostgresql(String url) {
        requireNoNodes();
        launcher.setPostgresqlUrl(url);
    }

    private void requireNoNodes() {
        if (!nodes.isEmpty()) {
            throw new IllegalStateException("Nodes have already started. Declare @ClusterTest(autoStart = false)");
        }
    }

    /**
     * Starts the initial nodes and returns once they are up. The kit calls this before the test, unless
     * {@link ClusterTest#autoStart} is false.
     *
     * @throws IllegalStateException if a node has already started
     */
    public void startInitialNodes() {
        requireNoNodes();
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

    /** Like {@link #start()}, but the new node runs the given release. */
    public synchronized ClusterNode start(Release release) {
        launcher.setRelease(nextName(), release);
        return start();
    }

    private String nextName() {
        return "n" + (nodes.size() + 1);
    }

    /**
     * Adds a node to the cluster and returns once it is up. The node gets the next name in the sequence {@code n1},
     * {@code n2}, and so on.
     */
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

    /** Starts a node's JVM and passes it to {@code wrapper} once the node is up. */
    <R> R launch(String name, Function<JvmProcess<Node>, R> wrapper) {
        attachments.getOrAttach(name);
        faults.applyToNetwork();
        return launcher.join(
                name, () -> callableMembers().map(ClusterNode::address).toList(), wrapper);
    }

    /** Returns all nodes, running or not, in the order in which they were first started. */
    public List<ClusterNode> nodes() {
        return List.copyOf(nodes);
    }

    /**
     * Returns the nodes with the given names, in the given order.
     *
     * @throws IllegalArgumentException if a name is unknown
     */
    public List<ClusterNode> nodes(String... names) {
        return Arrays.stream(names).map(this::node).toList();
    }

    /** Returns the nodes whose JVM is running, including paused ones. */
    public List<ClusterNode> living() {
        return nodes.stream().filter(ClusterNode::isAlive).toList();
    }

    /** Returns the nodes that accept calls: those whose JVM is running and not paused. */
    public List<ClusterNode> awake() {
        return living().stream().filter(node -> !node.isPaused()).toList();
    }

    /** Returns the nodes that accept calls and have not been removed from the cluster. */
    private Stream<ClusterNode> callableMembers() {
        return awake().stream().filter(node -> !node.isTerminated());
    }

    /**
     * Returns the node with the given name, such as {@code n1}.
     *
     * @throws IllegalArgumentException if the name is unknown
     */
    public ClusterNode node(String name) {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("name must be one of " + nodes + ", was " + name));
    }

    /**
     * Returns a node other than {@code node} that is running, not paused and not {@linkplain ClusterNode#isTerminated
     * terminated}.
     *
     * @throws IllegalStateException if there is no such node
     */
    public ClusterNode anyOther(ClusterNode node) {
        return callableMembers()
                .filter(other -> other != node)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("No node other than " + node + " is running"));
    }

    /**
     * Gracefully stops and restarts each node in turn. After every stop and every restart, it waits until all running
     * nodes see each other as up.
     */
    public void rollingRestart() {
        for (ClusterNode node : nodes()) {
            node.stop();
            awaitAllUp();
            node.restart();
            awaitAllUp();
        }
    }

    /**
     * Restores the cluster after faults, and returns once all nodes are up and see each other. It heals all faults,
     * resumes paused nodes, and concurrently restarts all nodes that have exited or were downed. It repeats the
     * restarts if more nodes terminate in the meantime, for example because of a downing decision that was already in
     * progress.
     *
     * @throws AssertionError if the nodes are not all up after eight attempts of 25 seconds each
     */
    public void recover() {
        faults.activeHandles().forEach(FaultInForce::heal);
        nodeFaults.await();
        new ClusterRecovery(this).run();
    }

    /**
     * Waits up to {@link #PATIENCE} until every running node sees exactly the running nodes, all up and reachable. A
     * paused node counts as running, but its own view is not checked. Like every wait, this fails immediately if a JVM
     * has exited unexpectedly; see {@link ClusterNode#awaitExit}.
     *
     * @throws AssertionError if the wait times out
     */
    public void awaitAllUp() {
        awaitAllUp(PATIENCE);
    }

    /** Like {@link #awaitAllUp()}, with the given timeout. */
    public void awaitAllUp(Duration timeout) {
        List<String> expected = View.expectedLines(living());
        await("every running node sees " + expected, timeout, () -> View.allSeeExactly(awake(), living()));
    }

    /**
     * Waits until each of the given nodes sees exactly the given nodes, all up and reachable. Use it for one side of a
     * partition.
     *
     * @throws AssertionError if the wait times out
     */
    public void awaitUp(Collection<ClusterNode> expectedNodes, Duration timeout) {
        await(
                "each of " + expectedNodes + " sees " + View.expectedLines(expectedNodes),
                timeout,
                () -> View.allSeeExactly(expectedNodes, expectedNodes));
    }

    /**
     * Waits until a running node hosts the given entity, and returns that node. A shard has no owner until one of its
     * entities has received a request, so send a request first.
     *
     * @throws AssertionError if no running node hosts the entity within {@link #PATIENCE}
     */
    public ClusterNode ownerOf(Class<?> type, String id) {
        String description = "a running node hosts " + type.getSimpleName() + " " + id;
        return waiter.awaitValue(description, PATIENCE, () -> findOwner(type, id));
    }

    /** Queries the members in turn, because a partitioned node may have no location for the shard. */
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
     * Waits until {@code condition} holds. The condition is evaluated on the calling thread after every event and about
     * every 100 ms. If it throws, it counts as not yet true.
     *
     * @param description describes the condition in the timeline and the failure message
     * @throws AssertionError if the wait times out; the message includes each node's view of the membership
     */
    public void await(String description, Duration timeout, BooleanSupplier condition) {
        recorder.recordAction("wait until " + description);
        waiter.awaitCondition(description, timeout, condition);
        recorder.recordAction("now " + description);
    }

    /**
     * Asserts that {@code condition} holds throughout {@code duration}. The condition is evaluated on the calling
     * thread at the start, at the end, and about every 100 ms in between. If it throws, it counts as false.
     *
     * @param description describes the condition in the timeline and the failure message
     * @throws AssertionError as soon as the condition is false; the message includes each node's view of the membership
     */
    public void during(String description, Duration duration, BooleanSupplier condition) {
        recorder.recordAction("watch for " + duration.toMillis() / 1000.0 + " s that " + description);
        waiter.assertHoldsFor(description, duration, condition);
    }

    /**
     * Waits up to {@link #PATIENCE} until {@code condition} holds on every node that is running and not paused. The
     * condition is serialized and evaluated in each node's JVM.
     *
     * @param description describes the condition in the timeline and the failure message
     * @throws AssertionError if the wait times out
     */
    public void awaitOnAll(String description, RemoteCall<Node, Boolean> condition) {
        await(description, PATIENCE, () -> awake().stream().allMatch(node -> node.call(condition)));
    }

    /** Returns the last 10,000 events that nodes have pushed to the test, in order of arrival. */
    public List<ClusterEvent> events() {
        return recorder.events().events();
    }

    /**
     * Returns the first event that matches {@code predicate}, waiting for one if necessary. Events pushed before this
     * call are considered too; see {@link #events}.
     *
     * @param description describes the event in the timeline and the failure message
     * @throws AssertionError if the wait times out; the message includes each node's view of the membership
     */
    public ClusterEvent awaitEvent(String description, Duration timeout, Predicate<ClusterEvent> predicate) {
        recorder.recordAction("wait for " + description);
        return waiter.awaitValue(description, timeout, () -> recorder.events().findFirst(predicate));
    }

    /**
     * Returns the network between the nodes, which is used to inject network faults.
     *
     * @throws IllegalStateException if {@link ClusterTest#faults} declares no network fault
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
     * Returns the disk that holds the journal of all nodes.
     *
     * @throws IllegalStateException if {@link ClusterTest#faults} does not include {@code FaultKind.DISK_FULL}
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
     * Starts executing a fault plan in the background. The times in the plan are relative to this call. A node that the
     * plan crashes is restarted when that fault ends. All nodes share one disk, so a full disk affects all of them.
     *
     * @throws IllegalArgumentException if the plan names an unknown node or contains a fault that only the simulator
     *     supports; no fault has been started
     * @throws IllegalStateException if the plan contains a kind of fault that is not declared in
     *     {@link ClusterTest#faults}; no fault has been started
     */
    public PlanRun run(FaultPlan plan) {
        faults.requireUsable(plan);
        recorder.recordAction("begin a plan of " + plan.faults().size() + " faults");
        return nodeFaults.startPlan(plan);
    }

    /**
     * Executes a fault plan while running {@code workload} once on the calling thread, and returns when both have
     * finished. See {@link #run(FaultPlan)}.
     */
    public void runUnder(FaultPlan plan, Runnable workload) {
        PlanRun run = run(plan);
        workload.run();
        run.await();
    }

    /**
     * Sends requests and queries through all nodes while a fault plan runs and the cluster {@linkplain #recover
     * recovers}, and asserts that every request took effect exactly once and that no query was stale.
     *
     * <pre>{@code
     * cluster.checkWorkload(plan, Counter.class, List.of("a", "b"),
     *         id -> new Counter.Add(1), counter -> counter.await(new Counter.Get()));
     * }</pre>
     *
     * <p>Each request has an idempotency key, and is retried through the other nodes until it is answered. A rejected
     * request must leave the count unchanged. A request that fails five times with {@code EntityFailed} is recorded
     * with an unknown outcome. The calls are recorded in the test's history. Both functions run in the nodes' JVMs, and
     * nothing else may change the counts in the meantime.
     *
     * @param type an entity type that stores its state
     * @param request returns a request that raises the count of the entity with that id by one. A retry calls it
     *     again, so it must return an equal request each time
     * @param query reads that count
     * @throws AssertionError if a count is wrong, if one of the entities throws, if a function throws or returns null,
     *     if no request is accepted, or if an entity still fails or does not answer {@link #PATIENCE} after the
     *     recovery
     * @throws IllegalArgumentException if there are no ids, or for the reasons of {@link #run(FaultPlan)}
     */
    public <E extends Entity<E>> void checkWorkload(
            FaultPlan plan,
            Class<E> type,
            List<String> ids,
            RemoteCall<String, Request<E, ?>> request,
            RemoteCall<EntityRef<E>, Number> query) {
        new WorkloadDriver(this, new Workload<>(type, request, query), ids, workloadCount.incrementAndGet()).run(plan);
    }

    /** Adds a line to the test's timeline, which is written to {@code timeline.txt} if the test fails. */
    public void note(String text) {
        recorder.recordAction(text);
    }

    /**
     * Returns the seed of all random choices in this test. It is set by {@code -Dcluster.seed}, or else chosen at
     * random and printed.
     */
    public long seed() {
        return settings.seed();
    }

    /** Returns the directory that holds the test's logs and data, and its reports if it fails. */
    public Path folder() {
        return settings.directory();
    }

    /** Queries each node for its view of the membership and returns the views as text, one line per node. */
    @Internal
    public String beliefs() {
        return diagnostics.describeViews();
    }

    /** Throws an {@link AssertionError} with the exit code and log tail if a node's JVM has exited unexpectedly. */
    void requireNoUnexpectedExit() {
        diagnostics.requireNoUnexpectedExit();
    }

    /** Returns the monitor once it has the latest reports of the nodes. */
    ClusterMonitor collectReports() {
        diagnostics.collectReports();
        return recorder.monitor();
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

    /**
     * Kills all nodes, then releases the network and the other resources of the test. The kit calls this after each
     * test.
     */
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
