package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.cluster.release.ReleaseContract;
import dev.muster.sharding.cluster.routing.EnvelopeSerializer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that runs an application in virtual time on the thread that created it. It owns the nodes, the network and
 * the store, and crashes and restarts the nodes.
 *
 * <p>Membership and placement are not simulated. The seed assigns each entity to a node for the whole run, and a node
 * that crashes or stays without a lease is replaced in the same position after a failover time. To its entities, that
 * is the same as moving to a survivor. Not thread safe.
 */
public final class SimulatedCluster implements AutoCloseable {
    private static final Duration MIN_FAILOVER = Duration.ofMillis(500);
    private static final Duration MAX_FAILOVER = Duration.ofSeconds(10);

    private final Options options;
    private final SimulatedActorSystem actorSystem;
    private final VirtualScheduler scheduler;
    private final FaultInjector faults;
    private final Trace trace;
    private final Latencies latencies;
    private final SimulatedNetwork network = new SimulatedNetwork(this);
    private final NodeOutages outages = new NodeOutages(this);
    private final SimulatedStore store;
    private final List<Position> positions = new ArrayList<>();
    /** The test's nodes, one for each release. Earlier ones remain, because the test may still use their references. */
    private final List<SimulatedNode> testNodes = new ArrayList<>();

    /** The nodes that were replaced while they were running. */
    private final List<SimulatedNode> replacedNodes = new ArrayList<>();
    /** The names of the nodes that have not been removed, by uid. */
    private final Map<Long, String> memberNames = new HashMap<>();

    private final Map<SimulatedApplication, ProtocolTable> protocolTables = new HashMap<>();
    private final Map<Class<?>, Object> services = new HashMap<>();
    private final Queue<ForeignAction> foreignActions = new ConcurrentLinkedQueue<>();
    /** The thread that runs the simulation, or null between two calls of {@link #runOnCurrentThread}. */
    private volatile @Nullable Thread kitThread = Thread.currentThread();

    private SimulatedApplication application;
    private @Nullable SimulatedApplication nextRelease;
    /** The history of the releases that have been switched to. */
    private ReleaseContract contract = ReleaseContract.EMPTY;

    private Runnable afterStep = () -> {};
    private Predicate<SimulatedNode> leaseCheck = SimulatedNode::hasLease;
    private @Nullable RunningTask runningTask;
    private long lastUid;
    private long lastSweepNanos;
    private boolean isClosed;

    /**
     * The shape of a simulation.
     *
     * @param isInstant whether messages and store operations take no virtual time
     * @param allowsOtherThreads whether work that another thread submits is run at the next step, instead of failing
     *     the simulation as nondeterministic
     */
    public record Options(int nodeCount, boolean isInstant, boolean allowsOtherThreads) {}

    /** The place of one node in the cluster, which its successive incarnations occupy. */
    private static final class Position {
        /** The deliveries that wait for the node to restart. */
        final Queue<Consumer<SimulatedNode>> waiting = new ArrayDeque<>();
        /** The types whose shards have been used here, and may therefore have wake-ups or remembered entities. */
        final Set<String> usedTypes = new TreeSet<>();

        @Nullable
        SimulatedNode node;
    }

    /** The node whose task is on the stack, and the token of the run of the loop that started it. */
    private record RunningTask(SimulatedNode node, Object threadToken) {}

    private record ForeignAction(String description, Runnable action) {}

    public SimulatedCluster(SimulatedApplication application, long seed, FaultInjector faults, Options options) {
        this.application = application;
        this.options = options;
        this.faults = faults;
        this.actorSystem = SimulatedActorSystem.acquire(seed);
        this.scheduler = actorSystem.scheduler();
        this.trace = new Trace(scheduler);
        this.latencies = new Latencies(scheduler, faults, trace, options.isInstant());
        this.store = new SimulatedStore(this, new EnvelopeSerializer(actorSystem.system()));
        actorSystem.setStore(store);
        scheduler.setOnClockAdvanced(this::sweepShardsIfDue);
        scheduler.setAfterStep(this::finishStep);
        scheduler.setCallingNode(() -> runningTask == null ? null : callingNode());
        scheduler.setCanPostponeHeartbeats(() -> subscribingNodes().stream()
                .allMatch(node -> node.openPolls().findLaggingSources().isEmpty()));
        testNodes.add(newMember(SimulatedNode.TEST_INDEX, application));
        for (int index = 0; index < options.nodeCount(); index++) {
            positions.add(new Position());
        }
        for (int index = 0; index < options.nodeCount(); index++) {
            startNode(index);
        }
    }

    SimulatedNode newMember(int index, SimulatedApplication release) {
        SimulatedNode node = new SimulatedNode(this, index, ++lastUid, release);
        node.protocols()
                .all()
                .forEach(type -> node.protocols()
                        .rollout(type.name())
                        .unreadValues()
                        .update(contract.componentHistory(type), contract.waiversOf(type.name())));
        memberNames.put(lastUid, node.name());
        return node;
    }

    /** Returns the one instance of a service that outlives the releases, such as a database, and creates it first. */
    public <T> T service(Class<T> type, Supplier<T> factory) {
        return type.cast(services.computeIfAbsent(type, any -> factory.get()));
    }

    public <T> Optional<T> findService(Class<T> type) {
        return Optional.ofNullable(type.cast(services.get(type)));
    }

    public VirtualScheduler scheduler() {
        return scheduler;
    }

    public FaultInjector faults() {
        return faults;
    }

    public Trace trace() {
        return trace;
    }

    public SimulatedStore store() {
        return store;
    }

    /** Returns the node through which the test reaches the entities of the current release. */
    public SimulatedNode testNode() {
        return testNodes.get(testNodes.size() - 1);
    }

    /** Returns the nodes that host entities and are not down. */
    public List<SimulatedNode> runningNodes() {
        List<SimulatedNode> running = new ArrayList<>();
        for (Position position : positions) {
            if (position.node != null) {
                running.add(position.node);
            }
        }
        return running;
    }

    /** Returns the nodes that have been replaced and have not shut down yet. */
    public List<SimulatedNode> replacedNodes() {
        replacedNodes.removeIf(node -> !node.isRunning());
        return List.copyOf(replacedNodes);
    }

    /** Returns the name of a node, unless it has been removed. A crashed node is removed when it is replaced. */
    public Optional<String> findMemberName(long nodeUid) {
        return Optional.ofNullable(memberNames.get(nodeUid));
    }

    /** Returns the node whose task is the caller, or else the test's node. */
    public SimulatedNode callingNode() {
        return runningTask != null && runningTask.threadToken().equals(scheduler.threadToken())
                ? runningTask.node()
                : testNode();
    }

    void runAs(SimulatedNode node, Runnable task) {
        RunningTask outer = runningTask;
        runningTask = new RunningTask(node, scheduler.threadToken());
        try {
            task.run();
        } catch (VirtualScheduler.NodeStopped stopped) {
            // The task has ended with its process.
        } finally {
            runningTask = outer;
        }
    }

    /** Replaces the answer that entities get when they check their node's lease, in order to test a checker. */
    public void setLeaseCheck(Predicate<SimulatedNode> check) {
        leaseCheck = check;
    }

    Predicate<SimulatedNode> leaseCheck() {
        return leaseCheck;
    }

    /** Sets an action that runs after each step, such as a check of invariants. */
    public void setAfterStep(Runnable action) {
        afterStep = action;
    }

    /** Declares the release to which the fault {@link InjectedFault#NEXT_RELEASE} switches. */
    public void setNextRelease(SimulatedApplication release) {
        nextRelease = release;
    }

    /** Crashes all nodes and starts them again at once. */
    public void restartAll() {
        replacedNodes().forEach(SimulatedNode::stop);
        for (int index = 0; index < positions.size(); index++) {
            stopNode(index, 0);
        }
    }

    /** Stops all nodes and starts them again with another release. */
    public void switchTo(SimulatedApplication release) {
        SimulatedNode testNode = newMember(SimulatedNode.TEST_INDEX, release); // Validates it.
        contract = contract.settleTo(testNode().protocols().all())
                .withJoinedTypes(testNode().protocols().all())
                .settleTo(testNode.protocols().all());
        testNode().gateways().stream()
                .filter(gateway -> testNode.gateway(gateway.protocol().name()) == null)
                .forEach(dropped -> reportSuspended(dropped.typeContext(), release.suspendedSenders()));
        application = release;
        nextRelease = null;
        testNodes.add(testNode);
        restartAll();
    }

    /** A real node does this when it checks the store for the work of a type that its release has dropped. */
    private void reportSuspended(EntityTypeContext dropped, SuspendedSenders suspended) {
        for (String persistenceId :
                List.copyOf(store.dataOfType(dropped.typeName()).keySet())) {
            EntityName sender = SimulatedStore.entityOf(persistenceId);
            Outbox outbox = suspended.contains(sender)
                    ? new StoredEntity(store, dropped, sender.id())
                            .deliveryState()
                            .outbox()
                    : null;
            if (outbox != null && outbox.size() > 0) {
                suspended.onMessagesFound(sender, outbox.size());
            }
        }
    }

    SimulatedApplication application() {
        return application;
    }

    ExtendedActorSystem actorSystem() {
        return actorSystem.system();
    }

    Latencies latencies() {
        return latencies;
    }

    SimulatedNetwork network() {
        return network;
    }

    NodeOutages outages() {
        return outages;
    }

    List<SimulatedNode> testNodes() {
        return testNodes;
    }

    /** Returns all nodes on which a subscription may be open. */
    List<SimulatedNode> subscribingNodes() {
        List<SimulatedNode> nodes = runningNodes();
        nodes.addAll(testNodes);
        return nodes;
    }

    ProtocolTable protocolTableOf(SimulatedApplication release, List<EntityType<?>> types) {
        return protocolTables.computeIfAbsent(release, any -> ProtocolTable.of(types));
    }

    @Nullable
    TypeProtocol findProtocol(String typeName) {
        return testNode().protocols().find(typeName);
    }

    int nodeIndexOf(EntityName entity) {
        return (int) (faults.hash(entity.type(), entity.id()) * positions.size());
    }

    @Nullable
    SimulatedNode findRunningNode(int index) {
        return index < positions.size() ? positions.get(index).node : null;
    }

    /** Returns whether a node is down, paused or without a lease, or a replaced one is still running. */
    boolean isAnyNodeFaulty() {
        return positions.stream().anyMatch(position -> position.node == null || !position.node.isHealthy())
                || !replacedNodes().isEmpty();
    }

    /** Runs a delivery now, or when the node has restarted. */
    void whenRunning(int index, Consumer<SimulatedNode> delivery) {
        Position position = positions.get(index);
        if (position.node == null) {
            position.waiting.add(delivery);
        } else {
            delivery.accept(position.node);
        }
    }

    /** Offers the arrival of a request as an opportunity for the faults that hit a shard, a node or all nodes. */
    void injectClusterFault(SimulatedNode node, EntityName receiver) {
        String label = receiver.type() + " [" + receiver.id() + "]";
        SimulatedGateway gateway = node.gateway(receiver.type());
        SimulatedApplication release = nextRelease;
        if (faults.strikes(InjectedFault.CRASH, label)) {
            crash(node.index(), label, "as a request arrives");
        } else if (faults.strikes(InjectedFault.FULL_RESTART, label)) {
            trace.addFault(label, () -> "all nodes crash");
            replacedNodes().forEach(SimulatedNode::stop);
            for (int index = 0; index < positions.size(); index++) {
                stopNode(index, drawFailoverNanos(index));
            }
        } else if (release != null && faults.strikes(InjectedFault.NEXT_RELEASE, label)) {
            trace.addFault(label, () -> "all nodes restart with the next release");
            switchTo(release);
        } else if (gateway != null && faults.strikes(InjectedFault.HAND_OFF, label)) {
            trace.addFault(label, () -> "its shard is handed off");
            gateway.shard().handOff();
        } else if (node.isHealthy() && faults.strikes(InjectedFault.PAUSE, label)) {
            outages.pause(node, label, "as a request arrives");
        }
    }

    /** Crashes a node, unless it is down already. The trace shows the crash at {@code participant}. */
    void crash(int index, String participant, String circumstance) {
        if (findRunningNode(index) != null) {
            trace.addFault(participant, () -> SimulatedNode.nameOf(index) + " crashes " + circumstance);
            stopNode(index, drawFailoverNanos(index));
        }
    }

    private long drawFailoverNanos(int index) {
        return faults.drawNanos("failover", SimulatedNode.nameOf(index), MIN_FAILOVER, MAX_FAILOVER);
    }

    private void stopNode(int index, long downtimeNanos) {
        SimulatedNode stopped = findRunningNode(index);
        if (stopped == null) {
            return;
        }
        vacatePosition(stopped);
        stopped.stop();
        scheduler.runAfter(downtimeNanos, () -> {
            removeMember(stopped);
            trace.addNote(stopped.name(), () -> "restarts");
            startNode(index);
        });
    }

    /** Gives the entities of a node whose lease has expired to a new node, and leaves the old one running. */
    void replace(SimulatedNode node) {
        vacatePosition(node);
        replacedNodes.add(node);
        removeMember(node);
        trace.addNote(node.name(), () -> "is removed from the cluster, and a successor takes over its entities");
        startNode(node.index());
    }

    private void vacatePosition(SimulatedNode node) {
        Position position = positions.get(node.index());
        position.node = null;
        node.gateways().stream()
                .filter(gateway -> gateway.shardIfStarted() != null)
                .forEach(gateway -> position.usedTypes.add(gateway.protocol().name()));
    }

    private void removeMember(SimulatedNode removed) {
        memberNames.remove(removed.id().uid());
        for (SimulatedNode node : subscribingNodes()) {
            node.whenAwake(() -> node.asks().onNodeRemoved(removed.id()));
        }
        application.onNodeRemoved(removed);
    }

    private void startNode(int index) {
        Position position = positions.get(index);
        SimulatedNode node = newMember(index, application);
        position.node = node;
        node.gateways().stream()
                .filter(gateway ->
                        position.usedTypes.contains(gateway.protocol().name()))
                .forEach(SimulatedGateway::shard);
        for (Consumer<SimulatedNode> next = position.waiting.poll(); next != null; next = position.waiting.poll()) {
            next.accept(node);
        }
        application.onNodeStarted(node);
    }

    private void sweepShardsIfDue() {
        if (application.isPassivationExact()
                || scheduler.nanoTime() - lastSweepNanos >= SimulatedShard.MIN_SWEEP_INTERVAL.toNanos()) {
            lastSweepNanos = scheduler.nanoTime();
            runningNodes().forEach(node -> node.startedShards().forEach(SimulatedShard::sweep));
        }
    }

    /** Runs an action in a step of its own, without advancing the clock. Until then, it counts as in flight. */
    public void submit(Runnable action) {
        submitAfter(Duration.ZERO, action);
    }

    /** Runs an action after a delay, during which it counts as in flight. */
    public void submitAfter(Duration delay, Runnable action) {
        latencies.transmitUnordered(delay.toNanos(), action);
    }

    /** Returns whether a message, a store operation or a submitted action is under way. */
    public boolean isAnythingInFlight() {
        return latencies.isAnythingInFlight();
    }

    /**
     * Makes the caller the simulation's thread for the duration of an action. Afterward the simulation has no thread,
     * so all work is set aside until the next call, which may come from another one.
     */
    public void runOnCurrentThread(Runnable action) {
        Thread outer = scheduler.isRunning() ? kitThread : null;
        kitThread = Thread.currentThread();
        scheduler.resumeOnCurrentThread();
        try {
            action.run();
        } finally {
            kitThread = outer;
        }
    }

    public boolean isKitThread() {
        return Thread.currentThread().equals(kitThread);
    }

    /**
     * Runs an action if the caller is the simulation's thread. Any other thread would make the run depend on real time,
     * so its action is set aside for the next step.
     *
     * @param description what the thread did, as a predicate in the past tense
     */
    public void runOnKitThread(String description, Runnable action) {
        if (!isKitThread()) {
            foreignActions.add(
                    new ForeignAction("The thread [" + Thread.currentThread().getName() + "] " + description, action));
        } else if (!isClosed) {
            action.run();
        }
    }

    private void finishStep() {
        for (ForeignAction foreign = foreignActions.poll(); foreign != null; foreign = foreignActions.poll()) {
            if (!options.allowsOtherThreads()) {
                throw new AssertionError(foreign.description() + ". The kit runs on one thread, so that a seed can be"
                        + " repeated; use a test double that completes its stages without another thread");
            }
            submit(foreign.action());
        }
        afterStep.run();
    }

    /** Stops all nodes without running any more application code. */
    @Override
    public void close() {
        scheduler
                .storeOutage()
                .watch(() -> false); // The scheduler outlives this cluster, and must not keep its classes.
        if (!isClosed) {
            runningNodes().forEach(SimulatedNode::stop);
            replacedNodes().forEach(SimulatedNode::stop);
            testNodes.forEach(SimulatedNode::stop);
            isClosed = true;
            actorSystem.release();
        }
    }

    public boolean isClosed() {
        return isClosed;
    }

    /**
     * Sends a message of a protocol that another module simulates.
     *
     * @param isRoutine whether an idle cluster sends it too. It then meets no faults, and is paused in long idle periods
     */
    public void transmit(String channel, String sender, boolean isRoutine, Runnable arrival) {
        if (!isRoutine && faults.strikes(InjectedFault.LOST_REQUEST, channel)) {
            trace.addFault(sender, () -> channel + " is lost");
        } else {
            scheduler.scheduleAsHeartbeatIf(isRoutine, () -> latencies.transmit(channel, sender, !isRoutine, arrival));
        }
    }
}
