package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.entity.MessageRelay.SendOutcome;
import dev.muster.sharding.core.entity.RunningTimers.TimerFired;
import dev.muster.sharding.foundation.codec.ShardingStats;
import dev.muster.sharding.foundation.observation.TraceContext;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.SettlementQueryKey;
import dev.muster.sharding.foundation.request.WatchKey;
import java.util.List;

/**
 * Routes each input of an active entity to its handler: a request, a timer, the result of a pipe, the reply to an
 * outbox message, or a wake-up. Without a node lease, requests are rejected and the other inputs are retried later.
 *
 * <p>There is one for each entity type, and it keeps no state about an entity. Its methods must be called by the thread
 * that runs the instance's activation, and throw {@link EntityFailure} if the entity has to restart.
 */
final class InputDispatcher {
    private final ShardingStats counters;
    private final RequestAdmission admission;
    private final ReplyRunner replies;
    private final ReminderRunner reminders;
    private final RepairRunner repairs;

    InputDispatcher(EntityTypeContext typeContext, ShardingStats counters, RequestRejector rejector) {
        this.counters = counters;
        this.admission = new RequestAdmission(typeContext, counters, rejector);
        this.replies = new ReplyRunner(typeContext);
        this.reminders = new ReminderRunner(typeContext);
        this.repairs = new RepairRunner(typeContext);
    }

    /** Handles a request, a repair or an input that the entity has sent itself, and ignores any other message. */
    void dispatch(EntityInstance instance, Object input) {
        if (input instanceof RequestDelivery delivery) {
            onRequest(instance, delivery);
        } else if (input instanceof TimerFired timerFired) {
            onTimer(instance, timerFired);
        } else if (input instanceof Piped piped) {
            onPipeResult(instance, piped);
        } else if (input instanceof Watchers.Command command) {
            instance.onWatchersCommand(command);
        } else if (input instanceof ParkedRequests.LateReply reply) {
            reply.action().run();
        } else if (input instanceof RepairCommand command) {
            repairs.run(instance, command);
        } else {
            onRelayInput(instance, input);
        }
    }

    /** Answers an outbox message for a dormant entity. Returns false, and has done nothing, if it needs a handler. */
    boolean tryAnswerLateCopy(EntityInstance instance, RequestDelivery delivery) {
        return admission.tryTakeCopy(delivery, delivery.request(), instance);
    }

    /** Sends the pending messages and fires a due reminder. Requires a node lease. */
    void onWakeup(EntityInstance instance) {
        MessageRelay relay = instance.getOrCreateRelay();
        relay.sendPending();
        reminders.fireNext(instance, relay);
    }

    /**
     * Starts a write that records answered outbox messages and senders removed from the inbox. Returns false if there
     * is nothing to store, or if it cannot be stored now.
     */
    boolean storeDeliveryProgress(EntityInstance instance) {
        MessageRelay relay = instance.relayIfPresent();
        if (relay == null || !relay.hasUnstoredProgress() || !instance.hasLease()) {
            return false;
        }
        instance.performInternalInput(relay, instance.behavior().storeDeliveryState());
        return instance.mailbox().isWriting();
    }

    private void onRequest(EntityInstance instance, RequestDelivery delivery) {
        Object request = admission.admit(delivery, instance);
        if (request == null) {
            if (delivery.key() instanceof SettlementQueryKey) {
                storeDeliveryProgress(instance); // The receiver may be waiting to be erased, and will ask again.
            }
            return;
        }
        if (delivery.key() instanceof WatchKey key) {
            instance.handlePoll(delivery, key, request);
            return;
        }
        instance.handleRequest(delivery, request);
    }

    private static void onTimer(EntityInstance instance, TimerFired timerFired) {
        RunningTimers timers = instance.timersIfPresent();
        if (timers == null || !timers.isCurrent(timerFired)) {
            return;
        }
        if (!instance.hasLease()) {
            timers.start(timerFired, InputRetry.NO_LEASE_DELAY);
            return;
        }
        timers.rescheduleOrRemove(timerFired);
        ParkedRequests parked = instance.parkedIfPresent();
        if (parked != null) {
            parked.calls().onTimerFired(timerFired.key(), timerFired);
        }
        Object request = timerFired.request();
        List<BehaviorOutput> outputs = instance.observeHandler(
                request.getClass(), TraceContext.NONE, () -> instance.behavior().receive(request));
        instance.performInternalInput(timerFired, outputs);
    }

    private void onPipeResult(EntityInstance instance, Piped piped) {
        if (piped.isObsolete()) {
            counters.undeliveredRequests.increment();
            return;
        }
        if (piped.tryAwaitResend()) {
            return;
        }
        if (instance.hasLease()) {
            ParkedRequests parked = instance.parkedIfPresent();
            if (parked != null) {
                parked.calls().onPipeEnded(piped.sink(), piped);
            }
            List<BehaviorOutput> outputs = instance.observeHandler(
                    Piped.class, piped.trace(), () -> instance.behavior().receivePiped(piped.request()));
            instance.performInternalInput(piped, outputs);
        } else {
            instance.mailbox().tellAfter(InputRetry.NO_LEASE_DELAY, piped);
        }
    }

    private void onRelayInput(EntityInstance instance, Object input) {
        MessageRelay relay = instance.relayIfPresent();
        if (relay == null) {
            return;
        }
        if (!instance.hasLease()) {
            instance.mailbox().tellAfter(InputRetry.NO_LEASE_DELAY, input);
        } else if (input instanceof SendOutcome outcome) {
            replies.onOutcome(instance, relay, outcome);
        } else if (input instanceof MessageRelay.SettlementResult) {
            relay.onSettlementResult();
        } else if (input instanceof MessageRelay.Tick tick
                && relay.acceptTick(tick)
                && !(relay.takeDueProgressFlush() && storeDeliveryProgress(instance))) {
            relay.sendPending();
        }
    }
}
