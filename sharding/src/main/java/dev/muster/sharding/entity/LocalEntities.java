package dev.muster.sharding.entity;

import dev.muster.membership.NodeLease;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.observation.Observers;
import dev.muster.sharding.observation.TypeObserver;
import dev.muster.sharding.storage.Storage;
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
    private static final int MOST_WAITING = 100_000;
    /** So many entities may come into memory at a time because something is due. When they are done, others follow. */
    private static final int MOST_WOKEN = 64;

    private final ActorSystem system;
    private final Executor executor;
    private final ExecutionContext entityDispatcher;
    private final BlockingCalls blockingCalls;
    private final Hosting hosting;
    private final TypeStorage storage;
    private final NodeLease lease;
    private final String node;
    private final TypeObserver observer;
    private final ShardingTallies tallies;
    private final int mostWaiting;
    private final Backoffs backoffs;
    private final Refusals refusals;
    private final InputDispatcher inputs;
    private final Passivation<Activation> passivation;
    private final Semaphore wakes = new Semaphore(MOST_WOKEN);
    private final Set<ShardHost> leaving = ConcurrentHashMap.newKeySet();
    private volatile long coarseNanos = System.nanoTime();

    public LocalEntities(ActorSystem system, Hosting hosting, NodeLease lease, String node) {
        this.node = node;
        this.observer = Observers.of(system).ofType(hosting.typeName());
        this.system = system;
        EntityThreads threads = EntityThreads.of(system);
        this.executor = threads.executor();
        this.entityDispatcher = system.dispatchers().lookup(EntityThreads.DISPATCHER);
        this.blockingCalls = threads.blockingCalls(hosting.typeName());
        this.hosting = hosting;
        this.storage = hosting.storage();
        this.lease = lease;
        this.tallies = ShardingTallies.of(system);
        this.mostWaiting = Math.max(MOST_WAITING, hosting.settings().heldMessages());
        this.backoffs = new Backoffs(hosting.settings().restartBackoff());
        this.refusals = new Refusals(tallies, backoffs);
        this.inputs = new InputDispatcher(hosting, tallies, refusals);
        this.passivation = new Passivation<>(PassivationLimits.of(hosting.settings()), coarseNanos);
    }

    /** What they share. */
    Hosting hosting() {
        return hosting;
    }

    /** Whether this node may act for entities. */
    NodeLease lease() {
        return lease;
    }

    /** The address of this node. */
    String node() {
        return node;
    }

    /** Who times and traces what they do. */
    public TypeObserver observer() {
        return observer;
    }

    /** What this node has counted. */
    ShardingTallies tallies() {
        return tallies;
    }

    /** Where an entity keeps what it decides to keep. */
    Storage storageFor(Activation activation, ActorRef ownerActor) {
        return storage.open(activation, ownerActor, system);
    }

    Executor executor() {
        return executor;
    }

    BlockingCalls blockingCalls() {
        return blockingCalls;
    }

    /** Does something after a while. */
    Cancellable later(Duration delay, Runnable what) {
        return system.scheduler().scheduleOnce(delay, what, entityDispatcher);
    }

    /** Which entities have failed of late. */
    Backoffs backoffs() {
        return backoffs;
    }

    /** How many may be woken at a time. */
    Semaphore wakes() {
        return wakes;
    }

    Refusals refusals() {
        return refusals;
    }

    InputDispatcher inputs() {
        return inputs;
    }

    /** The entities of a shard have been told to leave memory. */
    void leaving(ShardHost host) {
        leaving.add(host);
    }

    /** How many messages may wait for one entity: no fewer than may wait on one node for its owner. */
    int mostWaiting() {
        return mostWaiting;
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
        idle.forEach(activation -> activation.tell(LifecycleCommand.MAKE_ROOM));
        nameLateOnes(nowNanos);
    }

    /** Says once which entities have been told to leave and have not in time: their handlers may block. */
    private void nameLateOnes(long nowNanos) {
        Duration deadline = hosting.settings().stopDeadline();
        leaving.removeIf(host -> {
            boolean isLate = host.leavingNanos(nowNanos) >= deadline.toNanos();
            if (isLate) {
                LOG.warn(
                        "{} have not stopped within [{}] ms; their handlers may block, and their shard cannot move before",
                        host.labels(),
                        deadline.toMillis());
            }
            return isLate || host.activations().isEmpty();
        });
    }

    /** An entity has come into memory; who has to make room for it is asked to leave. */
    EvictionEntry<Activation> arrived(Activation activation) {
        tallies.entities.increment();
        EvictionEntry<Activation> entry;
        List<Activation> supernumerary;
        synchronized (passivation) {
            entry = passivation.arrived(activation);
            supernumerary = passivation.relieve(System.nanoTime());
        }
        supernumerary.forEach(other -> other.tell(LifecycleCommand.MAKE_ROOM));
        return entry;
    }

    /** Whether an entity that was asked to make room may stay after all, because it has become busy. */
    boolean takesBack(EvictionEntry<Activation> entry) {
        synchronized (passivation) {
            return passivation.takesBack(entry, coarseNanos);
        }
    }

    /** An entity has left memory. */
    void left(EvictionEntry<Activation> entry) {
        tallies.entities.decrement();
        synchronized (passivation) {
            passivation.left(entry);
        }
    }
}
