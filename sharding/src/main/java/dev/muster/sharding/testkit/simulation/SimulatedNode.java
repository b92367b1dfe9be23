package dev.muster.sharding.testkit.simulation;

import com.typesafe.config.Config;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.delivery.ReplyRetentionReader;
import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.OutboxSender;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.entities.foundation.threads.EntityExecutor;
import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.entities.foundation.threads.RunningEntity;
import dev.muster.entities.foundation.watch.EventHistory;
import dev.muster.entities.reference.EntityGateway;
import dev.muster.entities.reference.ShardedRef;
import dev.muster.entities.shard.OverdueWork;
import dev.muster.entities.storage.RebuildLimiter;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.ThrowableText;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Feed;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.bridge.RateLimitSetup;
import dev.muster.workflows.limit.RateLimitStats;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.runner.StuckWorkflows;
import dev.muster.workflows.runner.UndoneWorkflows;
import dev.muster.workflows.runner.WorkflowEnvironment;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;

/**
 * One incarnation of a node in a simulation, with everything that a real node keeps in memory. When it crashes, its
 * tasks are no longer run and its messages no longer sent, and a new instance takes its place. It can also be replaced
 * while it still runs; see {@link NodeOutages}. The test has a node of its own, which hosts no entities and never
 * fails. Not thread safe.
 */
public final class SimulatedNode implements WorkflowEnvironment, EntityExecutor, EntityGateway.Directory {
    /** The index of the test's node. */
    static final int TEST_INDEX = -1;

    private static final long NEVER = Long.MAX_VALUE;

    private final SimulatedCluster cluster;
    private final SimulatedApplication application;
    private final int index;
    private final NodeId id;
    private final ProtocolRegistry protocols;
    private final AskRegistry asks;
    private final Subscriptions subscriptions;
    private final OpenPolls openPolls;
    private final StuckWorkflows stuckWorkflows = new StuckWorkflows();
    private final UndoneWorkflows undoneWorkflows = new UndoneWorkflows();
    private final Map<String, SimulatedGateway> gateways = new LinkedHashMap<>();
    private final Map<Class<?>, SimulatedGateway> gatewaysByClass = new HashMap<>();
    /** The asks that this node is waiting for, each with a description. */
    private final Map<PendingAsk<?>, Supplier<String>> pendingAsks = new LinkedHashMap<>();

    private final Executor executor = this::submit;
    private final Set<String> retiredTypes;
    private final RateLimits rateLimits;
    /** The tasks and messages that wait for a pause to end. */
    private final Queue<Runnable> held = new ArrayDeque<>();

    private volatile boolean isRunning = true;
    private boolean isPaused;
    private boolean isStarting;
    private EntityGateway.Directory routing = this;
    private long leaseExpiryNanos = NEVER;
    private @Nullable RunningEntity currentEntity;

    SimulatedNode(SimulatedCluster cluster, int index, long uid, SimulatedApplication application) {
        Config config = application.config();
        this.cluster = cluster;
        this.application = application;
        this.index = index;
        this.id = new NodeId("simulated", index + 2, uid);
        this.protocols = new ProtocolRegistry(config);
        this.asks = new AskRegistry(
                system(), ExecutionContext.fromExecutor(executor), this, protocols, MemoryBudget.fromConfig(config));
        this.subscriptions = new Subscriptions(asks, () -> executor, uid);
        this.openPolls = new OpenPolls(cluster.scheduler());
        this.retiredTypes = config.hasPath("muster.retired-types")
                ? Set.copyOf(config.getStringList("muster.retired-types"))
                : Set.of();
        List<EntityType<?>> types = application.entityTypes(this);
        ProtocolTable table = cluster.protocolTableOf(application, types);
        this.rateLimits = RateLimitSetup.connect(
                types,
                this::entity,
                this,
                cluster.scheduler(),
                (delay, task) -> scheduler().runAfter(delay.toNanos(), () -> runUnlessStopped(task)),
                new RateLimitStats());
        OutboxSender outboxSender = application.outboxSender(this);
        EntityEnvironment environment = application.environment(this);
        ReplyRetention retention = ReplyRetentionReader.read(config);
        RebuildLimiter rebuildLimiter = new RebuildLimiter();
        for (EntityType<?> type : types) {
            TypeProtocol protocol = EntityTypeAccess.protocolOf(table, type.name());
            protocols.register(protocol);
            SimulatedGateway gateway = new SimulatedGateway(
                    this,
                    new EntityTypeContext(
                            protocol,
                            () -> EntityTypeAccess.newBehavior(type),
                            type.settings(),
                            protocols.messageLimit(),
                            environment,
                            protocols.rollout(type.name()),
                            outboxSender,
                            retention,
                            rebuildLimiter));
            gateways.put(type.name(), gateway);
            gatewaysByClass.put(type.type(), gateway);
        }
    }

    static String nameOf(int index) {
        return index == TEST_INDEX ? Trace.TEST : "node " + (index + 1);
    }

    public String name() {
        return nameOf(index);
    }

    int index() {
        return index;
    }

    public NodeId id() {
        return id;
    }

    public SimulatedCluster cluster() {
        return cluster;
    }

    /** Returns the release that this node runs. */
    public SimulatedApplication application() {
        return application;
    }

    ExtendedActorSystem system() {
        return cluster.actorSystem();
    }

    VirtualScheduler scheduler() {
        return cluster.scheduler();
    }

    ProtocolRegistry protocols() {
        return protocols;
    }

    Subscriptions subscriptions() {
        return subscriptions;
    }

    OpenPolls openPolls() {
        return openPolls;
    }

    AskRegistry asks() {
        return asks;
    }

    /** Returns false once the node has crashed or stopped. */
    public boolean isRunning() {
        return isRunning;
    }

    public boolean isPaused() {
        return isRunning && isPaused;
    }

    /** Returns whether the cluster has removed this node, which may nevertheless still be running. */
    public boolean isRemoved() {
        return cluster.findMemberName(id.uid()).isEmpty();
    }

    public boolean hasLease() {
        return isRunning && scheduler().nanoTime() < leaseExpiryNanos;
    }

    /** Returns whether the node is running and renews its lease. */
    public boolean isHealthy() {
        return isRunning && !isStarting && leaseExpiryNanos == NEVER;
    }

    /**
     * Answers the lease check of an entity. Each check is an opportunity for the lease to expire, so it can do so
     * between any two of them, even if no virtual time passes.
     */
    boolean checkLease() {
        RunningEntity entity = currentEntity;
        if (entity != null
                && isHealthy()
                && cluster.network().isRecentlyActive()
                && cluster.faults().strikes(InjectedFault.LOST_LEASE, entity.label())) {
            cluster.outages().expireLease(this, entity.label());
        }
        return cluster.leaseCheck().test(this);
    }

    void expireLeaseAfter(long delayNanos) {
        leaseExpiryNanos = scheduler().nanoTime() + delayNanos;
    }

    void renewLease() {
        leaseExpiryNanos = NEVER;
    }

    void pause() {
        isPaused = true;
    }

    void resume() {
        isPaused = false;
        releaseHeld();
    }

    /** Keeps a node that has just started from running anything, until the returned action has run. */
    public Runnable holdStart() {
        isStarting = true;
        return () -> {
            isStarting = false;
            releaseHeld();
        };
    }

    private void releaseHeld() {
        for (Runnable next = held.poll(); next != null; next = held.poll()) {
            Runnable action = next;
            scheduler().execute(() -> whenAwake(action));
        }
    }

    /** Runs an action now, or after the node's pause. It never runs if the node stops first. */
    void whenAwake(Runnable action) {
        if (isRunning && (isPaused || isStarting)) {
            held.add(action);
        } else if (isRunning) {
            action.run();
        }
    }

    void stop() {
        isRunning = false;
        held.clear();
        startedShards().forEach(SimulatedShard::stop);
        application.onNodeStopped(this);
    }

    List<SimulatedShard> startedShards() {
        List<SimulatedShard> shards = new ArrayList<>();
        for (SimulatedGateway gateway : gateways.values()) {
            SimulatedShard shard = gateway.shardIfStarted();
            if (shard != null) {
                shards.add(shard);
            }
        }
        return shards;
    }

    /** Returns what an operator can list and repair on this node. */
    public OverdueWork overdueWork() {
        return OverdueWork.ofShards(
                startedShards().stream().flatMap(shard -> shard.host().stream()).toList());
    }

    Collection<SimulatedGateway> gateways() {
        return gateways.values();
    }

    /** Returns the activation of an entity that is in this node's memory. */
    public Optional<Activation> findActivation(String typeName, String entityId) {
        return Optional.ofNullable(gateways.get(typeName))
                .map(SimulatedGateway::shardIfStarted)
                .flatMap(shard -> shard.findActivation(entityId));
    }

    /** Returns this node's shard of an entity class, and starts it if necessary. */
    public SimulatedShard shardOf(Class<?> type) {
        return requireGateway(type).shard();
    }

    /** Returns a reference for code on this node that is not an entity. */
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String entityId) {
        return ShardedRef.forExternalCaller(sendingGateway(type), EntityName.requireValidId(entityId));
    }

    /** Returns the live events of an entity, for code on this node that is not an entity. */
    public <V> Feed<V> eventsOf(Class<?> type, String entityId) {
        return ShardedRef.forExternalCaller(sendingGateway(type), EntityName.requireValidId(entityId))
                .events();
    }

    /** Returns the configuration and the protocol of an entity class. */
    public EntityTypeContext typeContextOf(Class<?> type) {
        return requireGateway(type).typeContext();
    }

    /** Returns the wire name of an entity class. */
    public String typeNameOf(Class<?> type) {
        return typeContextOf(type).typeName();
    }

    /** Makes this node's references use other gateways than those of the {@link SimulatedNetwork}. */
    void routeThrough(EntityGateway.Directory directory) {
        routing = directory;
    }

    /** Returns the gateways for this node's outboxes, which follow a later {@link #routeThrough}. */
    EntityGateway.Directory sendingDirectory() {
        return new EntityGateway.Directory() {
            @Override
            public @Nullable EntityGateway gateway(String typeName) {
                return routing.gateway(typeName);
            }

            @Override
            public boolean isHostedByAnyMember(String typeName) {
                return routing.isHostedByAnyMember(typeName);
            }

            @Override
            public boolean isRetired(String typeName) {
                return routing.isRetired(typeName);
            }
        };
    }

    private EntityGateway sendingGateway(Class<?> type) {
        return Objects.requireNonNull(routing.gateway(typeNameOf(type)));
    }

    private SimulatedGateway requireGateway(Class<?> type) {
        SimulatedGateway gateway = gatewaysByClass.get(type);
        if (gateway == null) {
            throw new IllegalArgumentException(
                    type.getSimpleName() + " is not an entity type of this node; register it before the node starts");
        }
        return gateway;
    }

    /** Returns the name of the entity whose code is running, or else the name of this node. */
    String currentParticipant() {
        return currentEntity == null ? name() : currentEntity.label();
    }

    /** Schedules the sweep that expires an ask. A real node sweeps every 20 ms, which would slow down virtual time. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback only cleans up.
    void watchDeadline(PendingAsk<?> ask, String receiver) {
        String sender = currentParticipant();
        if (pendingAsks.putIfAbsent(
                        ask,
                        () -> sender + " waits for " + receiver + " to reply to "
                                + WireNames.displayName(ask.requestClass()))
                == null) {
            Cancellable timer =
                    scheduler().runAfter(ask.timeout().minus(ask.elapsed()).toNanos(), asks::sweep);
            ask.whenComplete((reply, failure) -> {
                pendingAsks.remove(ask);
                timer.cancel();
                asks.sweep();
            });
        }
    }

    List<String> describePendingAsks() {
        return pendingAsks.entrySet().stream()
                .filter(ask -> !ask.getKey().isPoll())
                .map(ask -> ask.getValue().get())
                .toList();
    }

    /** Runs a callback of the application, and logs what it throws as a real node does. */
    public void runApplicationCode(String subject, Runnable code) {
        try {
            code.run();
        } catch (Throwable thrown) {
            if (isRunning) { // Otherwise the code has ended with its process.
                cluster.trace().addNote(name(), () -> subject + " fails with " + ThrowableText.describe(thrown));
                ApplicationCode.of(system()).logFailure(subject, thrown);
            }
        }
    }

    private void submit(Runnable task) {
        cluster.runOnKitThread(
                task instanceof RunningEntity entity
                        ? "completed a stage that " + entity.label() + " waits for"
                        : "submitted a task",
                () -> scheduler().execute(() -> runUnlessStopped(task)));
    }

    private void runUnlessStopped(Runnable task) {
        whenAwake(() -> cluster.runAs(this, () -> runTask(task)));
    }

    private void runTask(Runnable task) {
        RunningEntity outer = currentEntity;
        currentEntity = task instanceof RunningEntity entity ? entity : null;
        try {
            task.run();
            if (currentEntity instanceof Activation activation) {
                afterEntityRan(activation);
            }
        } finally {
            currentEntity = outer;
        }
    }

    private void afterEntityRan(Activation activation) {
        SimulatedGateway gateway = Objects.requireNonNull(gateways.get(activation.entityType()));
        SimulatedShard shard = gateway.shardIfStarted();
        if (shard != null) {
            shard.keepSweeping();
        }
        if (isRunning
                && activation.canPassivateEarly()
                && cluster.faults().strikes(InjectedFault.PASSIVATION, activation.label())) {
            cluster.trace().addFault(activation.label(), () -> "is passivated");
            activation.requestPassivation();
        }
    }

    @Override
    public Executor executor() {
        return executor;
    }

    @Override
    public BlockingCallStarter blockingCalls(String typeName) {
        return (pool, call) -> startBlockingCall(call);
    }

    private Runnable startBlockingCall(Runnable call) {
        FutureTask<@Nullable Void> task = new FutureTask<>(call, null);
        submit(task);
        return () -> task.cancel(false);
    }

    @Override
    public @Nullable IllegalStateException checkWaitForReply(String typeName, String entityId) {
        RunningEntity waiter = currentEntity;
        if (waiter == null) {
            return null;
        }
        if (waiter.entityType().equals(typeName) && waiter.entityId().equals(entityId)) {
            return EntityThreads.selfWaitError(waiter.label());
        }
        waiter.onWaitFor(typeName, entityId);
        return null;
    }

    @Override
    public <T extends Entity<T>> EntityRef<T> entityRef(Class<T> type, String entityId, EntityBehavior sender) {
        return ShardedRef.forEntitySender(sendingGateway(type), EntityName.requireValidId(entityId), sender);
    }

    @Override
    public Instant now() {
        return scheduler().now();
    }

    @Override
    public StuckWorkflows stuckWorkflows() {
        return stuckWorkflows;
    }

    @Override
    public UndoneWorkflows undoneWorkflows() {
        return undoneWorkflows;
    }

    @Override
    public RateLimits rateLimits() {
        return rateLimits;
    }

    @Override
    public EventHistory eventHistory() {
        return (persistenceId, page) -> {
            for (InMemoryStore.Row entry : cluster.store()
                    .dataOf(persistenceId)
                    .journal()
                    .subMap(page.after(), false, page.head(), true)
                    .values()) {
                if (!page.add(
                        entry.sequenceNr(),
                        entry.payload() instanceof StoredEvent stored ? stored.event() : null,
                        StoredEvent.contextOf(entry.payload()))) {
                    break;
                }
            }
            return CompletableFuture.completedFuture(page);
        };
    }

    @Override
    public Object host() {
        return this;
    }

    @Override
    public Object currentThread() {
        return cluster.isKitThread() ? scheduler().threadToken() : Thread.currentThread();
    }

    @Override
    public void onEntityFailed(Throwable cause, ReplyTo caller) {
        cluster.trace().addNote(currentParticipant(), () -> "fails with " + cause);
    }

    @Override
    public void deliverCallOutcome(
            EntityName workflow,
            String step,
            @Nullable Object value,
            @Nullable Throwable failure,
            BiConsumer<@Nullable Object, @Nullable Throwable> receiver) {
        String caller = workflow.type() + " [" + workflow.id() + "]";
        cluster.runOnKitThread("completed the call of " + caller + " at the step [" + step + "]", () -> {
            EntityTypeContext typeContext =
                    Objects.requireNonNull(gateways.get(workflow.type())).typeContext();
            Supplier<String> call = new StoredEntity(cluster.store(), typeContext, workflow.id()).describeCall(step);
            cluster.trace()
                    .addNote(
                            caller,
                            () -> call.get() + ", which "
                                    + (failure == null ? "returns " + value : "fails with " + failure));
            boolean isLost = failure == null && cluster.faults().strikes(InjectedFault.LOST_CALL_RESULT, caller);
            if (isLost) {
                cluster.trace().addFault(caller, () -> "the call appears to have failed");
            }
            Runnable outcome = isLost
                    ? () -> receiver.accept(null, new IOException("injected fault: the connection was reset"))
                    : () -> receiver.accept(value, failure);
            cluster.latencies().transmit("a service response to " + caller, caller, () -> runUnlessStopped(outcome));
        });
    }

    @Override
    public @Nullable SimulatedGateway gateway(String typeName) {
        return gateways.get(typeName);
    }

    @Override
    public boolean isHostedByAnyMember(String typeName) {
        return gateways.containsKey(typeName);
    }

    @Override
    public boolean isRetired(String typeName) {
        return retiredTypes.contains(typeName) && !gateways.containsKey(typeName);
    }
}
