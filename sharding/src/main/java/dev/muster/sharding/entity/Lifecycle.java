package dev.muster.sharding.entity;

import static dev.muster.sharding.observation.Step.Result.SUCCESS;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.delivery.Agenda;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.SettledKey;
import dev.muster.sharding.storage.Storage;
import dev.muster.sharding.storage.Storage.Report;
import dev.muster.sharding.storage.Storage.Result;
import java.time.Duration;
import org.apache.pekko.actor.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * How the entities of one shard come into memory, fail, are erased, and leave.
 *
 * <pre>
 *           a request              read                persist, save              written
 *   ABSENT -----------&gt; READING ---------&gt; PRESENT -------------------&gt; WRITING ----------&gt; PRESENT
 *     ^                    |                  |  \                         |
 *     +--- failed ---------+---- LEAVE -------+   \ fails: READING again   +--- failed: ABSENT
 *     +--- over: DOWN &lt;--- failed again and again -'
 * </pre>
 *
 * <p>An entity that is to be erased is FORGETTING until nothing is left of it, and ABSENT then.
 *
 * <p>A wake-up and a query about a stored message only probe an absent entity: they read its ledger, and go from READING
 * back to ABSENT unless it has work to do. So neither runs {@code onActivate} nor makes an erased entity remembered.
 *
 * <p>The state is in each {@link Activation}, so that an entity needs no object for this. Only the thread that runs an activation calls this for it.
 */
record Lifecycle(ShardHost shard, LocalEntities entities) {
    /** Operators know these lines by that name. */
    private static final Logger LOG = OneLineLogger.of(Activation.class);

    private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(20);

    enum State {
        ABSENT,
        ENTERING,
        READING,
        PRESENT,
        WRITING,
        FORGETTING,
        DOWN
    }

    /** Only a request brings an entity into memory, or {@link LifecycleCommand#COME} unless its shard is about to stop. */
    void begin(Activation entity, Object message) {
        entity.isProbing = message == Activation.Wake.INSTANCE || isQuery(message);
        if (message instanceof Delivery delivery) {
            Throwable failure = start(entity, delivery.trace());
            if (failure == null) {
                entity.dispatch(delivery);
            } else {
                entities.admission().notStarted(delivery, failure);
            }
        } else if (message == Activation.Wake.INSTANCE && !shard.isLeaving()) {
            if (start(entity, TraceContext.NONE) == null) {
                entity.dispatch(message);
            }
        } else if (message == LifecycleCommand.COME && !shard.isLeaving()) {
            start(entity, TraceContext.NONE);
        } else if (message instanceof Piped) {
            entities.tallies().undelivered.increment();
        }
    }

    private static boolean isQuery(Object message) {
        return message instanceof Delivery delivery && delivery.key() instanceof SettledKey;
    }

    private static boolean isRequestToActivate(Object message) {
        return message == LifecycleCommand.COME || (message instanceof Delivery && !isQuery(message));
    }

    private static boolean hasRequestToActivate(Activation entity) {
        return entity.backlog != null
                || (entity.waiting != null && entity.waiting.anyMatch(Lifecycle::isRequestToActivate));
    }

    private boolean isToBeRemembered(Activation entity) {
        return shard.isRemembered() && !entity.isProbing;
    }

    /** Starts the entity because of what has that trace context, or stays down; the failure if it failed at once. */
    private @Nullable Throwable start(Activation entity, String trace) {
        Failures failures = entities.backoffs().of(entity.entityId());
        long nowNanos = System.nanoTime();
        if (!failures.isDue(nowNanos)) {
            goDown(
                    entity,
                    failures,
                    nowNanos,
                    isToBeRemembered(entity) ? LifecycleCommand.COME : LifecycleCommand.GET_UP);
            return null;
        }
        entity.hasFailed = failures.inRow() > 0;
        entity.entry = entities.arrived(entity);
        if (!isToBeRemembered(entity)) {
            return restore(entity, trace);
        }
        remember(entity);
        return null;
    }

    private void remember(Activation entity) {
        entity.state = State.ENTERING;
        shard.ownerActor().tell(new RememberedEntitiesActor.Enter(entity), ActorRef.noSender());
    }

    /** Begins a new instance with what is stored. */
    private @Nullable Throwable restore(Activation entity, String trace) {
        EntityInstance instance;
        try {
            entity.storage = entities.storageFor(entity, shard.ownerActor());
            instance = new EntityInstance(entity, entities, entity.storage);
        } catch (Throwable broken) { // whatever the user's constructor throws
            return failed(entity, broken);
        }
        entity.instance = instance;
        if (entity.storage == Storage.NONE) {
            return activate(entity);
        }
        entity.state = State.READING;
        instance.recovers(trace);
        if (instance.mayAct()) {
            entity.storage.read(instance);
        } else {
            entity.tell(new Report(entity.storage, Result.FAILED, new NotOwner("its node has no lease")));
        }
        return null;
    }

    /** It is on the list of remembered entities, or has read what is stored, or that has failed. */
    void comeNearer(Activation entity, Report report) {
        if (report.result() != Result.DONE) {
            dismissIfFailed(entity, failed(entity, report.reason()));
        } else {
            dismissIfFailed(
                    entity, entity.state == State.ENTERING ? restore(entity, TraceContext.NONE) : recovered(entity));
        }
    }

    private @Nullable Throwable recovered(Activation entity) {
        MessageRelay relay = entity.present().relay();
        if (relay == null) {
            shard.deliveryProgress().remove(entity.entityId());
        } else {
            relay.recovered();
        }
        if (entity.isProbing && !hasRequestToActivate(entity) && (relay == null || !relay.hasWorkNow())) {
            finishProbe(entity);
            return null;
        }
        if (entity.isProbing && shard.isRemembered()) {
            entity.isProbing = false;
            release(entity);
            remember(entity);
            return null;
        }
        return activate(entity);
    }

    private void finishProbe(Activation entity) {
        EntityInstance instance = entity.present();
        instance.unwatch(SUCCESS, null);
        boolean wasWoken = entity.waiting != null && entity.waiting.anyMatch(Activation.Wake.INSTANCE::equals);
        entity.dismiss(instance::handle);
        if (wasWoken && instance.mayAct()) {
            instance.relaying().reminders().updateWakeup();
        } else if (wasWoken) {
            entity.comesAgain();
        }
        leave(entity);
    }

    private @Nullable Throwable activate(Activation entity) {
        entity.state = State.PRESENT;
        entity.isProbing = false;
        Throwable failure = entity.present().run(EntityBehavior::activate);
        if (failure != null) {
            return failed(entity, failure);
        }
        if (entity.backlog != null) {
            entity.backlog.unblock();
        }
        if (entity.failedMessages != null) {
            entity.failedMessages.onRestarted(System.nanoTime());
        }
        MessageRelay relay = entity.present().relay();
        if (relay != null && relay.hasWorkNow()) {
            entity.wake();
        }
        return null;
    }

    /** It could not start. A remembered entity tries again by itself, others with the next request. */
    private Throwable failed(Activation entity, Throwable cause) {
        entity.isProbing &= !hasRequestToActivate(entity);
        if (entity.hasFailed || cause instanceof NotOwner) {
            LOG.warn("{} could not start: [{}]", entity.label(), cause.toString());
        } else { // the stack is worth its lines once
            LOG.warn("{} could not start", entity.label(), cause);
        }
        if (cause instanceof NotOwner && !isToBeRemembered(entity)) {
            entity.comesAgain();
            leave(entity); // that was no failure of the entity's
        } else {
            giveUp(entity);
        }
        return cause;
    }

    private void dismissIfFailed(Activation entity, @Nullable Throwable failure) {
        if (failure != null) {
            entity.dismiss(waiter -> entities.admission().notStarted(waiter, failure));
        }
    }

    /** It is not known what is stored, and this node may not be the owner any more: the entity leaves memory. */
    void lost(Activation entity, Throwable cause) {
        String store = entity.storage == Storage.NONE ? "the list of remembered entities" : entity.storage.name();
        LOG.warn("[{}] leaves memory: {} failed: [{}]", entity.label(), store, cause.toString());
        if (entity.isWriting()) {
            entity.present().writeFailed(store + " failed the write", cause);
        }
        giveUp(entity);
        entity.dismiss(entities.admission()::undelivered);
    }

    private void giveUp(Activation entity) {
        long nowNanos = System.nanoTime();
        Failures failures = entities.backoffs().failed(entity.entityId(), nowNanos);
        entity.comesAgain();
        leave(entity);
        if (isToBeRemembered(entity) && !shard.isLeaving()) {
            goDown(entity, failures, nowNanos, LifecycleCommand.COME);
        }
    }

    /**
     * Restarts a failed entity from its stored state, at once or after a back-off. A stored message, reply handler or
     * reminder backs off by itself, so its failure does not keep the entity from serving everything else.
     */
    void startAgain(Activation entity, EntityFailure failure) {
        LOG.warn("{}", failure.getMessage(), failure.getCause());
        if (entity.present().isHandlingStoredWork) {
            entity.comesAgain();
            release(entity);
            dismissIfFailed(entity, restore(entity, TraceContext.NONE));
            return;
        }
        long nowNanos = System.nanoTime();
        Failures failures = entities.backoffs().failed(entity.entityId(), nowNanos);
        entity.hasFailed = true;
        entity.comesAgain();
        if (failures.isDue(nowNanos)) {
            release(entity);
            dismissIfFailed(entity, restore(entity, TraceContext.NONE));
        } else {
            leave(entity);
            if (!shard.isLeaving()) {
                goDown(entity, failures, nowNanos, LifecycleCommand.COME);
            }
            entity.dismiss(entities.admission()::down);
        }
    }

    /** Stays down for as long as its failures demand, and then gets the command {@code then}. */
    private static void goDown(Activation entity, Failures failures, long nowNanos, LifecycleCommand then) {
        entity.state = State.DOWN;
        entity.later(Duration.ofNanos(Math.max(1, failures.startsAtNanos() - nowNanos)), then);
    }

    void stayDown(Activation entity, Object message) {
        if (message instanceof Delivery delivery) {
            entities.admission().down(delivery);
        } else if (message == Activation.Wake.INSTANCE) {
            entity.comesAgain();
        } else if (message instanceof LifecycleCommand) {
            entity.state = State.ABSENT;
            begin(entity, message);
        }
    }

    /** Nothing is stored any more; then it must not come back by itself, either. */
    void erased(Activation entity) {
        if (entity.storage != Storage.NONE && shard.isRemembered()) {
            entity.storage.close();
            entity.storage = Storage.NONE;
            shard.ownerActor().tell(new RememberedEntitiesActor.Forget(entity), ActorRef.noSender());
            return;
        }
        try {
            entity.present().forgotten();
        } catch (EntityFailure failure) { // its caller knows
            LOG.warn(
                    "[{}] was erased, but its thenReply or thenRun function failed",
                    entity.label(),
                    failure.getCause());
        }
        entity.next(Agenda.NEVER);
        entity.worked();
        makeWay(entity);
    }

    /** Those who wait, if any, find the entity as it was at first. */
    private void makeWay(Activation entity) {
        LifecycleCommand command = entity.parting;
        leave(entity);
        shard.deliveryProgress().remove(entity.entityId());
        if (entity.waitingRequests() == 0) {
            entity.waiting = null;
            entity.backlog = null;
            return;
        }
        if (entity.backlog != null && entity.backlog.isFinished()) {
            entity.backlog = null;
        }
        entity.isProbing = !hasRequestToActivate(entity);
        entity.parting = command;
        dismissIfFailed(entity, start(entity, TraceContext.NONE));
    }

    /** Leaves memory in good order. */
    void part(Activation entity, LifecycleCommand command) {
        entity.parting = null;
        if (command == LifecycleCommand.MAKE_ROOM && entity.entry != null && entities.takesBack(entity.entry)) {
            return;
        }
        if (command == LifecycleCommand.LEAVE && !entity.present().behavior().drain() && !isPastStopDeadline()) {
            entity.later(DRAIN_POLL_INTERVAL, command);
            return;
        }
        entity.parting = command;
        if (entity.backlog != null) { // It leaves once the backlog is empty.
            entity.backlog.close(System.nanoTime());
            return;
        }
        MessageRelay relay = entity.present().relay();
        if (relay != null && relay.settles()) { // it leaves once that is written
            return;
        }
        entity.parting = null;
        if (relay != null) {
            relay.reminders().beforePassivation();
        }
        Throwable failure = entity.present().run(EntityBehavior::passivate);
        if (failure != null) {
            LOG.warn("{} failed as it left memory", entity.label(), failure);
        }
        shard.forget(entity);
        leave(entity);
    }

    private boolean isPastStopDeadline() {
        return shard.leavingNanos(System.nanoTime())
                >= entities.hosting().settings().stopDeadline().toNanos();
    }

    /** Ends at once, whatever it did. */
    void end(Activation entity, Throwable cause) {
        if (entity.isWriting()) {
            entity.present().writeFailed("it ended while it wrote", cause);
        }
        leave(entity);
        entity.dismiss(entities.admission()::undelivered);
    }

    /** Leaves memory. Another instance may come in its place. */
    private void leave(Activation entity) {
        release(entity);
        entity.state = State.ABSENT;
        entity.parting = null;
        EvictionEntry<Activation> left = entity.entry;
        entity.entry = null;
        if (left != null) {
            entities.left(left);
        }
    }

    private static void release(Activation entity) {
        if (entity.instance != null) {
            entity.instance.close();
        }
        entity.instance = null;
        entity.storage.close();
        entity.storage = Storage.NONE;
    }
}
