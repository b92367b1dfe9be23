package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.LocalEntities;
import dev.muster.entities.entity.SiblingWaits;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotentCalls;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.entities.shard.ShardHost;
import dev.muster.entities.watch.Watchers;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.sharding.Remember;
import dev.muster.sharding.cluster.handoff.HeldMessages;
import dev.muster.sharding.cluster.handoff.ShardStopper;
import dev.muster.sharding.cluster.routing.ShardStorageActors;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.SupervisorStrategy;
import org.jspecify.annotations.Nullable;

/**
 * The entities of one type on one simulated node. Each type has one shard per node, which starts on first use. A
 * hand-off stops it with the production {@link ShardStopper} and starts it again in place, which is what a move looks
 * like to its entities. Meanwhile the shard holds the requests on behalf of all senders. Not thread safe.
 */
public final class SimulatedShard {
    /** The shortest interval between two passivation sweeps, which is the interval on a real node. */
    static final Duration MIN_SWEEP_INTERVAL = Duration.ofMillis(250);

    /** Sweeping less often than a real node lets long stretches of virtual time pass quickly. */
    private static final int SWEEPS_PER_IDLE_TIME = 16;

    private static final long NEVER = Long.MAX_VALUE;
    private static final long UNLIMITED_BYTES = 1L << 50;

    private final SimulatedNode node;
    private final EntityTypeContext typeContext;
    private final LocalEntities entities;
    /** The requests that wait for the shard to start. The senders' limits and renewed attempts are not simulated. */
    private final HeldMessages held = new HeldMessages(
            new MemoryBudget(UNLIMITED_BYTES), new IdempotentCalls(), new HeldMessages.Counts(Integer.MAX_VALUE));

    private @Nullable ActorRef ownerActor;
    private @Nullable ShardHost host;
    private boolean isHandingOff;
    private @Nullable Cancellable nextSweep;
    /** Whether all entities were watched, so that none could become idle, when the next sweep was scheduled. */
    private boolean isSweepHeartbeat;

    private enum Signal {
        STOP,
        QUIESCED,
        DETACHED,
        DEADLINE,
        SIBLING_ASK,
        ANNOUNCED
    }

    SimulatedShard(SimulatedNode node, EntityTypeContext typeContext) {
        this.node = node;
        this.typeContext = typeContext;
        this.entities = new LocalEntities(
                node.system(),
                typeContext,
                node,
                node.asks().budget(),
                null,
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
            if (!held.offer(delivery, true, false)) {
                throw new AssertionError("no room to hold a request to " + delivery.label());
            }
            if (isHandingOff && HeldMessages.isSiblingAsk(delivery)) {
                signal(Signal.SIBLING_ASK);
            }
        } else {
            host.deliverFromRemote(delivery);
        }
    }

    void handOff() {
        if (host != null && !isHandingOff) {
            isHandingOff = true;
            signal(Signal.STOP);
        }
    }

    private void signal(Signal signal) {
        if (ownerActor != null) {
            ownerActor.tell(signal, ActorRef.noSender());
        }
    }

    private boolean takeBack(RequestDelivery delivery) {
        if (delivery.replyTo().isFinished()) { // No sender would renew this attempt.
            return false;
        }
        ShardingStats.of(node.system()).handedBackRequests.increment();
        held.addHandedBack(delivery);
        return true;
    }

    /** Describes the pipes that have outlived their entity's activation, if there are any. */
    Optional<String> describeDetachedPipes() {
        return entities.detachedPipes().isEmpty()
                ? Optional.empty()
                : Optional.of("an entity of " + typeContext.typeName()
                        + " has stopped while it waits for a stage that has not completed");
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

    /** The requests that this node's entities have sent to the shard. */
    private final class LocalSenders implements ShardStopper.Siblings {
        @Override
        public List<RequestDelivery> pendingSiblingAsks() {
            return node.asks().pendingRequestsOfEntities().stream()
                    .filter(ask -> ask.entityType().equals(typeContext.typeName())
                            && node.cluster().nodeIndexOf(new EntityName(ask.entityType(), ask.entityId()))
                                    == node.index())
                    .toList();
        }

        @Override
        public Set<SiblingWaits.Pair> askingSiblings() {
            return held.askingSiblings();
        }

        @Override
        public @Nullable Activation findInOtherShard(EntityName entity) {
            return entity.type().equals(typeContext.typeName())
                    ? null
                    : node.findActivation(entity.type(), entity.id()).orElse(null);
        }

        @Override
        public void deliverToSiblings(ShardHost local, Set<SiblingWaits.Pair> pairs) {
            local.deliverToSiblings(held.take(pairs));
        }
    }

    /** Takes the place of the production owner actor. It has no senders to wait for, because the shard holds for them. */
    private final class OwnerActor extends AbstractActorWithTimers implements ShardStopper.Owner {
        private final ShardHost ownHost = new ShardHost(entities, HandOffDeadlines.DEFAULT, 1, getSelf());
        private final ShardStorageActors storageActors =
                new ShardStorageActors(getContext(), getTimers(), typeContext.protocol(), node.index(), ownHost);
        private final ShardStopper stopper =
                new ShardStopper(HandOffDeadlines.DEFAULT, ownHost, this, new LocalSenders(), this::stopperNanos);
        private long skippedNanos;

        @Override
        public void preStart() {
            if (node.isRunning() && !node.isRemoved()) {
                ownHost.sendWakeupCommandsTo(this::sendWakeupCommand);
                storageActors.start();
                host = ownHost;
                isHandingOff = false;
                held.drainTo(delivery -> {
                    if (delivery.tryEndWaiting()) {
                        ownHost.deliver(delivery);
                    }
                });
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
                    .match(ShardHost.AllPassivated.class, passivated -> stopper.onAllPassivated())
                    .match(Signal.class, this::onSignal)
                    .matchAny(storageActors::tryHandle)
                    .build();
        }

        private void onSignal(Signal signal) {
            switch (signal) {
                case STOP -> stopper.onStopRequested();
                case QUIESCED -> stopper.onQuiesced();
                case DETACHED -> passivate();
                case DEADLINE -> stopper.tick();
                case SIBLING_ASK -> stopper.serveSiblings();
                case ANNOUNCED -> stopper.onNextOwnersWaiting();
            }
        }

        /** Few simulated queues outlast the time that they get, so about every other hand-off skips it. */
        private void passivate() {
            stopper.onDetached();
            if (Long.bitCount(node.scheduler().nanoTime()) % 2 != 0) {
                skippedNanos = HandOffDeadlines.DEFAULT.queues().toNanos();
                scheduleTick(Duration.ZERO);
            }
        }

        private long stopperNanos() {
            return node.scheduler().nanoTime() + skippedNanos;
        }

        @Override
        public void quiesce() {
            ownHost.setQuiescing(true);
            signal(Signal.QUIESCED);
        }

        @Override
        public void detach() {
            signal(Signal.DETACHED);
        }

        @Override
        public Predicate<RequestDelivery> handBackExcept(SiblingWaits waits) {
            return delivery -> held.mayHandBack(delivery, waits) && takeBack(delivery);
        }

        @Override
        public void announceDeparture() {
            signal(Signal.ANNOUNCED);
        }

        @Override
        public boolean haveSendersConfirmed() {
            return true;
        }

        @Override
        public void scheduleTick(Duration delay) {
            getTimers().startSingleTimer(Signal.DEADLINE, Signal.DEADLINE, delay);
        }

        @Override
        public void scheduleSiblingPoll() {
            getTimers().startSingleTimer(Signal.SIBLING_ASK, Signal.SIBLING_ASK, ShardStopper.SIBLING_POLL_INTERVAL);
        }

        @Override
        public void releaseShard() {
            getContext().stop(getSelf());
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
