package dev.muster.entities.entity;

import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.observation.EntityTypeObserver;
import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entities.foundation.threads.EntityExecutor;
import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.foundation.threads.RunningEntity;
import dev.muster.entities.lifecycle.Input.Control;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.ProcessType;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.log.RepeatedFailures;
import dev.muster.sharding.Remember;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.concurrent.ExecutionContext;

/**
 * The services and state shared by the entities of one type on this node, including the passivation policy and the
 * restart backoffs. Thread safe.
 */
public final class LocalEntities implements InputQueue.Host {
    private static final Logger LOG = OneLineLogger.of(LocalEntities.class);
    private static final int DEFAULT_MAX_QUEUED_REQUESTS = 100_000;
    /** The maximum number of entities that are being activated for a scheduled wake-up at the same time. */
    private static final int MAX_CONCURRENT_WAKEUPS = 64;

    private static final int MAX_VISITS_PER_TICK = 500;

    private final ActorSystem system;
    private final Executor executor;
    private final ExecutionContext entityDispatcher;
    private final EntityExecutor.BlockingCallStarter blockingCalls;
    private final Platform platform;
    private final EntityTypeContext typeContext;
    private final Set<String> declaredQueries;
    private final TypeStorage storage;
    private final MemoryBudget budget;
    private final LateAsks lateAsks;
    private final BackPressure backPressure;
    private final BooleanSupplier hasLease;
    private final String nodeAddress;
    private final EntityTypeObserver observer;
    private final ShardingStats counters;
    private final int maxQueuedRequests;
    private final RestartTracker restartTracker;
    private final RequestRejector rejector;
    private final RepeatedFailures repeatedFailures;
    private final PassivationPolicy<MailboxRunner> passivation;
    private final Semaphore wakeupPermits = new Semaphore(MAX_CONCURRENT_WAKEUPS);
    private final Queue<StoppingShard> stoppingShards = new ConcurrentLinkedQueue<>();
    private final AtomicInteger waitingTells = new AtomicInteger();
    private final AtomicInteger blockedTells = new AtomicInteger();
    private final DetachedPipes detachedPipes = new DetachedPipes();
    private final boolean isRestorable;
    private final boolean isThrottled;
    private final EntityMemory.@Nullable Account memory;
    private volatile long coarseNanos;

    /** Computed on first use. At startup, the reflection could fail for an entity with an optional dependency. */
    private volatile @Nullable Boolean hasOnPassivate;

    private volatile @Nullable LongAdder arrivals;

    /** How many more entities {@link #tick} has to visit, because any of them may have changed since it was measured. */
    private volatile int unvisitedEntities;

    /** A shard whose entities are being passivated, with a live view of those that are left. */
    private record StoppingShard(long sinceNanos, Collection<? extends RunningEntity> entities) {}

    /**
     * Creates the services for one entity type.
     *
     * @param memory null in a simulation, whose runs must not depend on the heap
     * @param hasLease returns whether the node's lease is valid at this moment
     * @param declaredQueries the wire names of the requests that the application has declared to be reads
     */
    public LocalEntities(
            ActorSystem system,
            EntityTypeContext typeContext,
            EntityExecutor threads,
            MemoryBudget budget,
            @Nullable EntityMemory memory,
            BooleanSupplier hasLease,
            String nodeAddress,
            Set<String> declaredQueries) {
        this.nodeAddress = nodeAddress;
        this.observer = Observers.of(system).forEntityType(typeContext.typeName());
        this.system = system;
        this.platform = Platform.of(system);
        this.coarseNanos = platform.nanoTime();
        this.blockingCalls = threads.blockingCalls(typeContext.typeName());
        this.executor = threads.executor();
        this.entityDispatcher = system.dispatchers().lookup(EntityThreads.DISPATCHER);
        this.typeContext = typeContext;
        this.declaredQueries = declaredQueries;
        this.storage = typeContext.createStorage();
        this.budget = budget;
        this.lateAsks = new LateAsks(executor, platform::nanoTime);
        this.backPressure = new BackPressure(platform, budget);
        this.hasLease = hasLease;
        this.counters = ShardingStats.of(system);
        this.maxQueuedRequests =
                Math.max(DEFAULT_MAX_QUEUED_REQUESTS, typeContext.settings().heldMessages());
        this.restartTracker = new RestartTracker(typeContext.settings().restartBackoff());
        this.rejector = new RequestRejector(
                counters, restartTracker, platform, typeContext.settings().askTimeout());
        this.repeatedFailures = new RepeatedFailures(
                platform::nanoTime,
                task -> platform.scheduleAsHeartbeat(() -> scheduleOnce(RepeatedFailures.INTERVAL, task)));
        this.passivation = new PassivationPolicy<>(PassivationLimits.of(typeContext.settings()), coarseNanos);
        this.isRestorable =
                typeContext.protocol().isPersistent() && typeContext.settings().remember() != Remember.ENTITIES;
        this.isThrottled = typeContext.protocol().isPersistent() && !isBuiltIn();
        this.memory = memory == null ? null : memory.open(this::evictBytes, isRestorable);
    }

    public EntityTypeContext typeContext() {
        return typeContext;
    }

    @Override
    public boolean isWaitingForOtherRelease() {
        return typeContext().rollout().isWaitingForOtherRelease();
    }

    /** Returns whether a request, which may still be encoded, is declared to be a read. */
    boolean isQuery(Object request) {
        ProcessType process = typeContext.protocol().process();
        Set<String> registered = typeContext.protocol().queryNames();
        if (process == null && declaredQueries.isEmpty() && registered.isEmpty()) {
            return false;
        }
        String name = request instanceof EncodedValue encoded
                ? EntitySchema.stripVersion(encoded.name())
                : WireNames.nameOf(request.getClass());
        return registered.contains(name)
                || declaredQueries.contains(name)
                || (process != null && process.isQuery(name));
    }

    public Platform platform() {
        return platform;
    }

    /** Returns whether the node has a lease, without which no entity may act. */
    public boolean hasLease() {
        return hasLease.getAsBoolean();
    }

    String nodeAddress() {
        return nodeAddress;
    }

    /** Returns the source of timers and spans for this entity type. */
    public EntityTypeObserver observer() {
        return observer;
    }

    /** Returns whether any tell to this type waits here for a lease, the store, a rollout or an outbox. */
    public boolean hasWaitingTells() {
        return waitingTells.get() > 0;
    }

    /** Returns whether any of those waits for an outbox. */
    public boolean hasBlockedTells() {
        return blockedTells.get() > 0;
    }

    @Override
    public void addWaitingTells(int change, int changeOfBlocked) {
        if (change != 0) {
            waitingTells.addAndGet(change);
        }
        if (changeOfBlocked != 0) {
            blockedTells.addAndGet(changeOfBlocked);
        }
    }

    BackPressure backPressure() {
        return backPressure;
    }

    LateAsks lateAsks() {
        return lateAsks;
    }

    @Override
    public MemoryBudget budget() {
        return budget;
    }

    /** Returns null in a simulation. */
    public EntityMemory.@Nullable Account memory() {
        return memory;
    }

    /** Returns whether the type's entities may be evicted for lack of memory. */
    boolean isRestorable() {
        return isRestorable;
    }

    /** Returns whether the type's entities wait while the node has too many large writes in progress. */
    boolean isThrottled() {
        return isThrottled;
    }

    /** Returns whether the type is one of Muster's own, such as that of locks. Those start even on a full node. */
    public boolean isBuiltIn() {
        return typeContext.typeName().startsWith("muster-");
    }

    boolean hasOnPassivate() {
        Boolean known = hasOnPassivate;
        if (known == null) {
            known = !isBuiltIn() && typeContext.protocol().overrides("onPassivate");
            hasOnPassivate = known;
        }
        return known;
    }

    /** Returns whether entities that cannot be evicted leave no room to start one of this type. */
    public boolean isMemoryFull() {
        return memory != null && memory.isFull() && !isBuiltIn();
    }

    /** Returns the number of entities in memory. */
    public int activeCount() {
        synchronized (passivation) {
            return passivation.trackedCount();
        }
    }

    /** Counts the requests that arrive from now on, or stops counting if the argument is null. */
    public void countArrivalsIn(@Nullable LongAdder counter) {
        arrivals = counter;
    }

    void onArrival() {
        LongAdder counter = arrivals;
        if (counter != null) {
            counter.increment();
        }
    }

    @Override
    public ShardingStats counters() {
        return counters;
    }

    /** Creates the storage for a new instance of an entity. */
    EntityStorage openStorage(EntityStorage.Client entity) {
        return storage.open(entity, system, budget);
    }

    public DetachedPipes detachedPipes() {
        return detachedPipes;
    }

    /** Starts the time that a leaving node gives the pipes of entities that have moved away. */
    public void limitDetachedPipes() {
        scheduleOnce(typeContext.settings().stopDeadline(), detachedPipes::expire);
    }

    public Executor executor() {
        return executor;
    }

    public Runnable startBlockingCall(String pool, Runnable call) {
        return blockingCalls.start(pool, call);
    }

    public Cancellable scheduleOnce(Duration delay, Runnable task) {
        return system.scheduler().scheduleOnce(delay, task, entityDispatcher);
    }

    RepeatedFailures repeatedFailures() {
        return repeatedFailures;
    }

    public RestartTracker restartTracker() {
        return restartTracker;
    }

    /** Returns the semaphore that limits concurrent wake-ups across this type's shards. */
    public Semaphore wakeupPermits() {
        return wakeupPermits;
    }

    public RequestRejector rejector() {
        return rejector;
    }

    /**
     * Starts monitoring a shard whose entities are being passivated, to log a warning if they miss the stop deadline.
     */
    public void onShardStopping(Collection<? extends RunningEntity> remaining) {
        stoppingShards.add(new StoppingShard(platform.nanoTime(), remaining));
    }

    /**
     * Returns the capacity of one entity's queue. It is at least the number of messages that a node may buffer while it
     * locates a shard's owner.
     */
    public int maxQueuedRequests() {
        return maxQueuedRequests;
    }

    /** Returns the time of the last tick, which is a cheap approximation of {@link Platform#nanoTime}. */
    long coarseNanos() {
        return coarseNanos;
    }

    /** Advances the coarse clock and passivates idle entities. */
    public void tick(long nowNanos) {
        long lastTickNanos = coarseNanos; // Every use since the last tick carries this timestamp.
        coarseNanos = nowNanos;
        List<MailboxRunner> idle;
        synchronized (passivation) {
            idle = passivation.sweep(lastTickNanos);
        }
        idle.forEach(activation -> activation.tell(Control.EVICT));
        remeasureSome();
        warnAboutSlowShardStops(nowNanos);
    }

    /** Is called when an entity has handled a message without being measured afterward. */
    void onFootprintStale() {
        if (unvisitedEntities != Integer.MAX_VALUE) {
            unvisitedEntities = Integer.MAX_VALUE;
        }
    }

    private void remeasureSome() {
        if (unvisitedEntities <= 0) {
            return;
        }
        List<MailboxRunner> visited;
        synchronized (passivation) {
            unvisitedEntities = Math.min(unvisitedEntities, passivation.trackedCount()) - MAX_VISITS_PER_TICK;
            visited = passivation.visitNext(MAX_VISITS_PER_TICK);
        }
        visited.forEach(Evictable::remeasure);
    }

    private void evictBytes(long bytes) {
        updatePassivation(() -> passivation.evictBytes(bytes, platform.nanoTime()))
                .forEach(activation -> activation.tell(Control.EVICT));
    }

    /** Runs a change that may select entities for lack of memory, or end that selection. */
    private <R> R updatePassivation(Supplier<R> change) {
        synchronized (passivation) {
            long before = passivation.leavingBytes();
            R result = change.get();
            if (memory != null) {
                memory.addLeaving(passivation.leavingBytes() - before);
            }
            return result;
        }
    }

    /**
     * Logs one warning for each shard whose entities have missed the stop deadline, which usually means that a handler
     * is blocked.
     */
    private void warnAboutSlowShardStops(long nowNanos) {
        Duration deadline = typeContext.settings().stopDeadline();
        stoppingShards.removeIf(shard -> {
            boolean isLate = nowNanos - shard.sinceNanos() >= deadline.toNanos();
            if (isLate && !shard.entities().isEmpty()) {
                LOG.warn(
                        "{} have not stopped within [{}] ms; their handlers may be blocked, and "
                                + "their shard cannot move until they stop",
                        shard.entities().stream()
                                .map(RunningEntity::label)
                                .sorted()
                                .toList(),
                        deadline.toMillis());
            }
            return isLate || shard.entities().isEmpty();
        });
    }

    /**
     * Adds an entity to the passivation policy, and evicts others if the capacity is exceeded. Entities that are still
     * recovering do not count, because a flood of them would evict every entity that is in use.
     */
    EvictionEntry<MailboxRunner> onRecovered(MailboxRunner activation) {
        EvictionEntry<MailboxRunner> entry;
        List<MailboxRunner> evicted;
        synchronized (passivation) {
            entry = passivation.add(activation);
            evicted = passivation.evictOverCapacity(platform.nanoTime());
        }
        evicted.forEach(other -> other.tell(Control.EVICT));
        return entry;
    }

    /**
     * Cancels the eviction of an entity if it has become busy since it was selected, and returns whether it stays
     * active.
     */
    boolean tryCancelEviction(EvictionEntry<MailboxRunner> entry) {
        return updatePassivation(() -> passivation.tryCancelEviction(entry, coarseNanos));
    }

    /** Removes an entity from the passivation policy. */
    void onDeactivated(EvictionEntry<MailboxRunner> entry) {
        updatePassivation(() -> {
            passivation.remove(entry);
            return entry;
        });
    }
}
