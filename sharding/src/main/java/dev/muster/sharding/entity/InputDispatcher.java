package dev.muster.sharding.entity;

import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.entity.MessageRelay.Reaction;
import dev.muster.sharding.entity.RunningTimers.Fired;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
import java.util.List;

/**
 * Routes each input of an active entity to its handler: a request, a timer, the result of a pipe, the reply to a stored
 * message, or a wake-up. Without a node lease, requests are refused and the other inputs are tried again later.
 *
 * <p>There is one for each entity type, and it keeps no state about an entity. Its methods must be called by the thread
 * that runs the instance's activation, and throw {@link EntityFailure} if the entity has to restart.
 */
final class InputDispatcher {
    private final Hosting hosting;
    private final ShardingTallies tallies;
    private final Admission admission;
    private final ReplyRunner replies;
    private final ReminderRunner reminders;

    InputDispatcher(Hosting hosting, ShardingTallies tallies, Refusals refusals) {
        this.hosting = hosting;
        this.tallies = tallies;
        this.admission = new Admission(hosting, tallies, refusals);
        this.replies = new ReplyRunner(hosting);
        this.reminders = new ReminderRunner(hosting);
    }

    /** Handles a request or an input that the entity has sent itself, and ignores any other message. */
    void dispatch(EntityInstance instance, Object input) {
        if (input instanceof Delivery delivery) {
            onRequest(instance, delivery);
        } else if (input instanceof Fired fired) {
            onTimer(instance, fired);
        } else if (input instanceof Piped piped) {
            onPipeResult(instance, piped);
        } else {
            onRelayInput(instance, input);
        }
    }

    /** Sends the pending messages and fires a due reminder. Requires a node lease. */
    void wake(EntityInstance instance) {
        MessageRelay relay = instance.relaying();
        relay.send();
        reminders.fireNext(instance, relay);
    }

    /**
     * Starts a write that records answered messages and removed senders. Returns false if there is nothing to store, or
     * if it cannot be stored now.
     */
    boolean storeDeliveryProgress(EntityInstance instance) {
        MessageRelay relay = instance.relay();
        if (relay == null
                || !relay.hasUnstoredProgress()
                || !instance.mayAct()
                || !hosting.abilities().includeMessages()) {
            return false;
        }
        instance.react(relay, instance.behavior().remember());
        return instance.activation().isWriting();
    }

    private void onRequest(EntityInstance instance, Delivery delivery) {
        Object request = admission.admit(delivery, instance);
        if (request == null) {
            if (delivery.key() instanceof SettledKey) {
                storeDeliveryProgress(instance); // The receiver may be waiting to be erased, and will ask again.
            }
            return;
        }
        if (delivery.key() instanceof SendKey key
                && !admission.admitMessage(delivery, key, instance.activation(), instance.keeping())) {
            return;
        }
        instance.handleRequest(delivery, request);
    }

    private static void onTimer(EntityInstance instance, Fired fired) {
        RunningTimers timers = instance.timers();
        if (timers == null || !timers.isArmed(fired)) {
            return;
        }
        if (!instance.mayAct()) {
            timers.arm(fired, InputRetry.NO_LEASE_DELAY);
            return;
        }
        timers.rearmOrRemove(fired);
        Object request = fired.request();
        List<Output> outputs = instance.decide(
                request.getClass(), TraceContext.NONE, () -> instance.behavior().receive(request));
        instance.react(fired, outputs);
    }

    private void onPipeResult(EntityInstance instance, Piped piped) {
        // A pipe that was started before an erasure must not reach the new entity with the same ID.
        if (piped.from().isForgotten()) {
            tallies.undelivered.increment();
        } else if (instance.mayAct()) {
            List<Output> outputs = instance.decide(
                    Piped.class, piped.trace(), () -> instance.behavior().receivePiped(piped.request()));
            instance.react(piped, outputs);
        } else {
            instance.activation().later(InputRetry.NO_LEASE_DELAY, piped);
        }
    }

    private void onRelayInput(EntityInstance instance, Object input) {
        MessageRelay relay = instance.relay();
        if (relay == null) {
            return;
        }
        if (!instance.mayAct()) {
            instance.activation().later(InputRetry.NO_LEASE_DELAY, input);
        } else if (input instanceof Reaction reaction) {
            replies.onOutcome(instance, relay, reaction);
        } else if (input instanceof MessageRelay.Assurance assurance) {
            relay.takes(assurance);
        } else if (input instanceof MessageRelay.Look look && relay.looks(look) && !storeDeliveryProgress(instance)) {
            relay.send();
        }
    }
}
