package dev.muster.sharding.testkit.simulation;

import dev.muster.sharding.Remember;
import dev.muster.sharding.cluster.routing.ShardStorageActors;
import dev.muster.sharding.core.entity.Activation;
import dev.muster.sharding.core.entity.EntityTypeContext;
import dev.muster.sharding.core.entity.LocalEntities;
import dev.muster.sharding.core.lifecycle.HandOffDeadlines;
import dev.muster.sharding.core.shard.ShardHost;
import dev.muster.sharding.core.watch.Watchers;
import dev.muster.sharding.foundation.codec.ShardingStats;
import dev.muster.sharding.foundation.request.RequestDelivery;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.SupervisorStrategy;
import org.jspecify.annotations.Nullable;

/**
 * The entities of one type on one simulated node. Each type has one shard per node, which starts on first use. Not
 * thread safe.
 */
public final class SimulatedShard {
    /** The shortest interval between two passivation sweeps, which is the interval on a real node. */
    static final Duration MIN_SWEEP_INTERVAL = Duration.ofMillis(250);

    /** Sweeping less often than a real node lets long stretches of virtual time pass quickly. */
    private static final int SWEEPS_PER_IDLE_TIME = 16;

    private static final long NEVER = Long.MAX_VALUE;

    private final SimulatedNode node;
    private final EntityTypeContext typeContext;
    private final LocalEntities entities;
    /** The requests that wait for the shard to start, or for a hand-off to end. */
    private final Queue<RequestDelivery> held = new ArrayDeque<>();

    /** The requests that a hand-off has taken from the entities' queues. They are older than the held ones. */
    private final Queue<RequestDelivery> handedBack = new ArrayDeque<>();

    private @Nullable Cancellable handBackTimer;
    private @Nullable ActorRef ownerActor;
    private @Nullable ShardHost host;
    private boolean isHandingOff;
    private @Nullable Cancellable nextSweep;
    /** Whether all entities were watched, so that none could become idle, when the next sweep was scheduled. */
    private boolean isSweepHeartbeat;

    SimulatedShard(SimulatedNode node, EntityTypeContext typeContext) {
        this.node = node;
        this.typeContext = typeContext;
        this.entities = new LocalEntities(
                node.system(),
                typeContext,
                node,
                node.asks().budget(),
                node::checkLease,
                node.name(),
                node.application().queriesOf(typeContext.typeName()));
        start();
    }

    private void start() {
        ownerActor = node.system().actorOf(Props.create(OwnerActor.class, () -> new OwnerActor()));
    }

    /** Stops the shard's actors without giving its entities a chance to run. */
    void stop() {
        if (ownerActor != null) {
            node.system().stop(ownerActor);
        }
        ownerActor = null;
        host = null;
    }

    /** Activates an entity without a request. The shard must have started. */
    public void activate(String entityId) {
        Objects.requireNonNull(host).activate(entityId);
    }

    /** Wakes an entity, as the wake-up schedule does. The shard must have started. */
    public void wake(String entityId) {
        Objects.requireNonNull(host).wake(entityId);
    }

    public void deliver(RequestDelivery delivery) {
        if (host == null || isHandingOff) {
            held.add(delivery);
        } else {
            host.deliverFromRemote(delivery);
        }
    }

    /** Passivates all entities and then restarts the shard, which is what a move looks like to them. */
    void handOff() {
        if (host != null && !isHandingOff) {
            isHandingOff = true;
            ShardHost stopping = host;
            stopping.passivateAll(() -> {});
            // Few simulated queues outlast the grace period, so about every other hand-off has none.
            boolean hasGracePeriod = Long.bitCount(node.scheduler().nanoTime()) % 2 == 0;
            handBackTimer = node.scheduler()
                    .runAfter(
                            hasGracePeriod ? HandOffDeadlines.DEFAULT.queues().toNanos() : 0,
                            () -> stopping.handBackQueues(this::takeBack));
        }
    }

    private boolean takeBack(RequestDelivery delivery) {
        if (delivery.replyTo().isFinished()) { // The senders here do not hold their requests, or renew their attempts.
            return false;
        }
        ShardingStats.of(node.system()).handedBackRequests.increment();
        return handedBack.add(delivery);
    }

    boolean isHandingOff() {
        return isHandingOff;
    }

    Collection<Activation> activations() {
        return host == null ? List.of() : host.activations();
    }

    Optional<Activation> findActivation(String entityId) {
        return Optional.ofNullable(host == null ? null : host.findActivation(entityId));
    }

    /** Updates the shard's coarse clock and evicts idle entities. */
    void sweep() {
        entities.tick(node.scheduler().nanoTime());
        if (isPassivationExact()) { // A tick evicts only the entities that were idle at the tick before it.
            entities.tick(node.scheduler().nanoTime());
        }
    }

    /** Makes sure that the clock stops for a sweep soon, as long as there is an entity that could become idle. */
    void keepSweeping() {
        boolean canBecomeIdle = typeContext.settings().remember() != Remember.ENTITIES;
        if (nextSweep != null && isSweepHeartbeat && !areAllWatched()) {
            nextSweep.cancel();
            nextSweep = null;
        }
        long delayNanos =
                !canBecomeIdle || nextSweep != null || activations().isEmpty() ? NEVER : nanosUntilNextSweep();
        if (delayNanos != NEVER) {
            isSweepHeartbeat = areAllWatched();
            node.scheduler().scheduleAsHeartbeatIf(isSweepHeartbeat, () -> scheduleSweep(delayNanos));
        }
    }

    private void scheduleSweep(long delayNanos) {
        nextSweep = node.scheduler().runAfter(delayNanos, () -> {
            nextSweep = null;
            keepSweeping();
        });
    }

    private boolean areAllWatched() {
        return activations().stream().allMatch(activation -> activation.findFeature(Watchers.class) != null);
    }

    private long nanosUntilNextSweep() {
        long idleNanos = TimeUnit.NANOSECONDS.convert(
                typeContext.settings().passivation().after());
        if (!isPassivationExact()) {
            return Math.max(MIN_SWEEP_INTERVAL.toNanos(), idleNanos / SWEEPS_PER_IDLE_TIME);
        }
        // An entity that cannot be evicted has to run before that changes, and then this is called again.
        return activations().stream()
                .filter(Activation::canPassivateEarly)
                .mapToLong(activation -> idleNanos - (node.scheduler().nanoTime() - activation.lastUsedNanos()))
                .map(remainingNanos -> remainingNanos > 0 ? remainingNanos : MIN_SWEEP_INTERVAL.toNanos())
                .min()
                .orElse(NEVER);
    }

    private boolean isPassivationExact() {
        return node.cluster().application().isPassivationExact();
    }

    /** Takes the place of the production owner actor, without its part in locating and moving the shard. */
    private final class OwnerActor extends AbstractActorWithTimers {
        private final ShardHost ownHost = new ShardHost(entities, 1, getSelf());
        private final ShardStorageActors storageActors =
                new ShardStorageActors(getContext(), getTimers(), typeContext.protocol(), node.index(), ownHost);

        @Override
        public void preStart() {
            if (node.isRunning() && !node.isRemoved()) {
                ownHost.sendWakeupCommandsTo(this::sendWakeupCommand);
                storageActors.start();
                host = ownHost;
                isHandingOff = false;
                for (Queue<RequestDelivery> waiting : List.of(handedBack, held)) {
                    for (RequestDelivery next = waiting.poll(); next != null; next = waiting.poll()) {
                        ownHost.deliver(next);
                    }
                }
            }
        }

        @Override
        public void postStop() {
            if (handBackTimer != null) {
                handBackTimer.cancel();
            }
            if (node.isRunning()) {
                start();
            }
        }

        @Override
        public SupervisorStrategy supervisorStrategy() {
            return SupervisorStrategy.stoppingStrategy();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(
                            ShardHost.AllPassivated.class,
                            passivated -> getContext().stop(getSelf()))
                    .matchAny(storageActors::tryHandle)
                    .build();
        }

        private void sendWakeupCommand(Object command) {
            if (!node.cluster().application().tryHandleWakeupCommand(command)) {
                storageActors.sendWakeupCommand(command);
            }
        }
    }

    Optional<ShardHost> host() {
        return Optional.ofNullable(host);
    }
}
