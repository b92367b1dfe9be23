package dev.muster.sharding.entity;

import dev.muster.membership.NodeLease;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.ShardingStats;
import dev.muster.sharding.observation.EntityTypeObserver;
import dev.muster.sharding.observation.Observers;
import dev.muster.sharding.storage.EntityStorage;
import dev.muster.sharding.storage.TypeStorage;
import dev.muster.sharding.threads.BlockingCalls;
import dev.muster.sharding.threads.EntityThreads;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Cancellable;
import org.slf4j.Logger;
import scala.concurrent.ExecutionContext;

/** The entities of one type that live on this node: who has to make room, who has failed of late, and what all of them use. Thread safe. */
public final class LocalEntities {
    private static final Logger LOG = OneLineLogger.of(LocalEntities.class);
    private static final int DEFAULT_MAX_QUEUED_REQUESTS = 100_000;
    /** So many entities may come into memory at a time because something is due. When they are done, others follow. */
    private static final int MAX_CONCURRENT_WAKEUPS = 64;

    private final ActorSystem system;
    private final Executor executor;
    private final ExecutionContext entityDispatcher;
    private final BlockingCalls blockingCalls;
    private final EntityTypeContext typeContext;
    private final TypeStorage storage;
    private final NodeLease lease;
    private final String nodeAddress;
    private final EntityTypeObserver observer;
    private final ShardingStats counters;
    private final int maxQueuedRequests;
    private final RestartTracker restartTracker;
    private final RequestRejector rejector;
    private final InputDispatcher inputDispatcher;
    private final PassivationPolicy<Activation> passivation;
    private final Semaphore wakeupPermits = new Semaphore(MAX_CONCURRENT_WAKEUPS);
    private final Set<ShardHost> stoppingShards = ConcurrentHashMap.newKeySet();
    private volatile long coarseNanos = System.nanoTime();

    public LocalEntities(ActorSystem system, EntityTypeContext typeContext, NodeLease lease, String nodeAddress) {
        this.nodeAddress = nodeAddress;
        this.observer = Observers.of(system).forEntityType(typeContext.typeName());
        this.system = system;
        EntityThreads threads = EntityThreads.of(system);
        this.executor = threads.executor();
        this.entityDispatcher = system.dispatchers().lookup(EntityThreads.DISPATCHER);
        this.blockingCalls = threads.blockingCalls(typeContext.typeName());
        this.typeContext = typeContext;
        this.storage = typeContext.createStorage();
        this.lease = lease;
        this.counters = ShardingStats.of(system);
        this.maxQueuedRequests =
                Math.max(DEFAULT_MAX_QUEUED_REQUESTS, typeContext.settings().heldMessages());
        this.restartTracker = new RestartTracker(typeContext.settings().restartBackoff());
        this.rejector = new RequestRejector(counters, restartTracker);
        this.inputDispatcher = new InputDispatcher(typeContext, counters, rejector);
        this.passivation = new PassivationPolicy<>(PassivationLimits.of(typeContext.settings()), coarseNanos);
    }

    /** What they share. */
    EntityTypeContext typeContext() {
        return typeContext;
    }

    /** Whether this node may act for entities. */
    NodeLease lease() {
        return lease;
    }

    /** The address of this node. */
    String nodeAddress() {
        return nodeAddress;
    }

    /** Who times and traces what they do. */
    public EntityTypeObserver observer() {
        return observer;
    }

    /** What this node has counted. */
    ShardingStats counters() {
        return counters;
    }

    /** Where an entity keeps what it decides to keep. */
    EntityStorage openStorage(Activation activation, ActorRef ownerActor) {
        return storage.open(activation, ownerActor, system);
    }

    Executor executor() {
        return executor;
    }

    BlockingCalls blockingCalls() {
        return blockingCalls;
    }

    /** Does something after a while. */
    Cancellable scheduleOnce(Duration delay, Runnable task) {
        return system.scheduler().scheduleOnce(delay, task, entityDispatcher);
    }

    /** Which entities have failed of late. */
    RestartTracker restartTracker() {
        return restartTracker;
    }

    /** How many may be woken at a time. */
    Semaphore wakeupPermits() {
        return wakeupPermits;
    }

    RequestRejector rejector() {
        return rejector;
    }

    InputDispatcher inputDispatcher() {
        return inputDispatcher;
    }

    /** The entities of a shard have been told to leave memory. */
    void onShardStopping(ShardHost host) {
        stoppingShards.add(host);
    }

    /** How many messages may wait for one entity: no fewer than may wait on one node for its owner. */
    int maxQueuedRequests() {
        return maxQueuedRequests;
    }

    /** About now: the time of the last sweep. */
    long coarseNanos() {
        return coarseNanos;
    }

    /** Time has passed: has what is idle passivated. */
    public void tick(long nowNanos) {
        long lastTickNanos = coarseNanos; // the time that every use since then was marked with
        coarseNanos = nowNanos;
        List<Activation> idle;
        synchronized (passivation) {
            idle = passivation.sweep(lastTickNanos);
        }
        idle.forEach(activation -> activation.tell(LifecycleCommand.EVICT));
        warnAboutSlowShardStops(nowNanos);
    }

    /** Says once which entities have been told to leave and have not in time: their handlers may block. */
    private void warnAboutSlowShardStops(long nowNanos) {
        Duration deadline = typeContext.settings().stopDeadline();
        stoppingShards.removeIf(host -> {
            boolean isLate = host.stoppingForNanos(nowNanos) >= deadline.toNanos();
            if (isLate) {
                LOG.warn(
                        "{} have not stopped within [{}] ms; their handlers may be blocked, and "
                                + "their shard cannot move until they stop",
                        host.activeEntityLabels(),
                        deadline.toMillis());
            }
            return isLate || host.activations().isEmpty();
        });
    }

    /** An entity has come into memory; who has to make room for it is asked to leave. */
    EvictionEntry<Activation> onActivated(Activation activation) {
        counters.activeEntities.increment();
        EvictionEntry<Activation> entry;
        List<Activation> evicted;
        synchronized (passivation) {
            entry = passivation.add(activation);
            evicted = passivation.evictOverCapacity(System.nanoTime());
        }
        evicted.forEach(other -> other.tell(LifecycleCommand.EVICT));
        return entry;
    }

    /** Whether an entity that was asked to make room may stay after all, because it has become busy. */
    boolean tryCancelEviction(EvictionEntry<Activation> entry) {
        synchronized (passivation) {
            return passivation.tryCancelEviction(entry, coarseNanos);
        }
    }

    /** An entity has left memory. */
    void onDeactivated(EvictionEntry<Activation> entry) {
        counters.activeEntities.decrement();
        synchronized (passivation) {
            passivation.remove(entry);
        }
    }
}
