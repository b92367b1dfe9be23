package dev.muster.sharding.simulation;

import dev.muster.sharding.Remember;
import dev.muster.sharding.entity.Activation;
import dev.muster.sharding.entity.EntityTypeContext;
import dev.muster.sharding.entity.LocalEntities;
import dev.muster.sharding.entity.ShardHost;
import dev.muster.sharding.request.RequestDelivery;
import dev.muster.sharding.routing.ShardStorageActors;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.SupervisorStrategy;
import org.jspecify.annotations.Nullable;

/**
 * The entities of one type on one simulated node. Each type has one shard per node, which starts on first use. Not
 * thread safe.
 */
final class SimulatedShard {
    /** The shortest interval between two passivation sweeps, which is the interval on a real node. */
    static final Duration MIN_SWEEP_INTERVAL = Duration.ofMillis(250);

    /** Sweeping less often than a real node lets long stretches of virtual time pass quickly. */
    private static final int SWEEPS_PER_IDLE_TIME = 16;

    private final SimulatedNode node;
    private final EntityTypeContext typeContext;
    private final LocalEntities entities;
    /** The requests that wait for the shard to start, or for a hand-off to end. */
    private final Queue<RequestDelivery> held = new ArrayDeque<>();

    private @Nullable ActorRef ownerActor;
    private @Nullable ShardHost host;
    private boolean isHandingOff;
    private boolean isSweepScheduled;

    SimulatedShard(SimulatedNode node, EntityTypeContext typeContext) {
        this.node = node;
        this.typeContext = typeContext;
        this.entities = new LocalEntities(node.system(), typeContext, node, node::isRunning, node.name());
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

    void deliver(RequestDelivery delivery) {
        if (host == null || isHandingOff) {
            held.add(delivery);
        } else {
            host.deliver(delivery);
        }
    }

    /** Passivates all entities and then restarts the shard, which is what a move looks like to them. */
    void handOff() {
        if (host != null && !isHandingOff) {
            isHandingOff = true;
            host.passivateAll();
        }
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
    }

    /** Makes sure that the clock stops for a sweep soon, as long as there is an entity that could become idle. */
    void keepSweeping() {
        boolean canBecomeIdle = typeContext.settings().remember() != Remember.ENTITIES;
        if (canBecomeIdle && !isSweepScheduled && !activations().isEmpty()) {
            isSweepScheduled = true;
            long intervalNanos = TimeUnit.NANOSECONDS.convert(
                    typeContext.settings().passivation().after().dividedBy(SWEEPS_PER_IDLE_TIME));
            node.scheduler().runAfter(Math.max(MIN_SWEEP_INTERVAL.toNanos(), intervalNanos), () -> {
                isSweepScheduled = false;
                keepSweeping();
            });
        }
    }

    /** Takes the place of the production owner actor, without its part in locating and moving the shard. */
    private final class OwnerActor extends AbstractActorWithTimers {
        private final ShardHost ownHost = new ShardHost(entities, 1, getSelf());
        private final ShardStorageActors storageActors =
                new ShardStorageActors(getContext(), getTimers(), typeContext.protocol(), node.index(), ownHost);

        @Override
        public void preStart() {
            if (node.isRunning()) {
                storageActors.start();
                host = ownHost;
                isHandingOff = false;
                for (RequestDelivery next = held.poll(); next != null; next = held.poll()) {
                    ownHost.deliver(next);
                }
            }
        }

        @Override
        public void postStop() {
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
    }
}
