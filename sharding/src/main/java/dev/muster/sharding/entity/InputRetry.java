package dev.muster.sharding.entity;

import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Arranges another attempt for an input whose write has to wait. The effects of the input have already been discarded.
 * Each kind of input is retried differently: by its sender, from the backlog, or after a delay. An object of this class
 * is created for one postponement, so it costs an entity no memory.
 */
final class InputRetry {
    /** The delay before an entity's own input is tried again when its node has no lease. */
    static final Duration NO_LEASE_DELAY = Duration.ofMillis(100);
    /** The delay before an input is tried again when its result cannot be stored yet. A rollout takes minutes. */
    static final Duration LONG_DELAY = Duration.ofSeconds(5);
    /** The delay before a timer or a pipe that has to wait for stored messages is tried again. */
    private static final Duration BLOCKED_DELAY = Duration.ofMillis(500);

    private final @Nullable Object input;
    private final Activation activation;
    private final EntityBehavior behavior;
    /** Not null if the input is a timer. */
    private final @Nullable RunningTimers timers;

    InputRetry(@Nullable Object input, Activation activation, EntityBehavior behavior, @Nullable RunningTimers timers) {
        this.input = input;
        this.activation = activation;
        this.behavior = behavior;
        this.timers = timers;
    }

    /**
     * Postpones an input whose write has to wait for a rollout.
     *
     * @param relay not null if the input is a reminder
     */
    void awaitRollout(NotYet reason, @Nullable MessageRelay relay) {
        if (input instanceof Delivery delivery) {
            Refusals.notYet(delivery, reason);
        } else if (input instanceof Reminder reminder) {
            Objects.requireNonNull(relay).reminders().postpone(reminder, LONG_DELAY);
        } else {
            retryAfter(LONG_DELAY);
        }
    }

    /** Postpones an input whose write has to wait for stored messages. */
    void awaitMessages(MustWait wait, MessageRelay relay) {
        if (input instanceof Delivery delivery && delivery.isFromCaller()) {
            activation.holdBack(delivery, wait);
        } else if (input instanceof Delivery message) {
            // Its sender retries, and sends nothing else to this entity until then.
            String text = message.label() + " cannot do this yet: " + wait.getMessage();
            Outbox outbox = relay.keeper().outbox();
            if (wait.isErasure() && outbox != null && outbox.unanswered() > 0 && !isFromSelf(message, outbox)) {
                message.replyTo().fail(Verdict.OVERLOADED, text + outbox.erasureProbes());
            } else {
                message.replyTo().notYet(message, text);
            }
        } else if (input instanceof Reminder reminder) {
            relay.reminders().block(reminder, wait);
        } else {
            retryAfter(BLOCKED_DELAY);
        }
        relay.workToward(wait);
    }

    private static boolean isFromSelf(Delivery message, Outbox outbox) {
        return message.key() instanceof SendKey key && key.origin().life() == outbox.life();
    }

    private void retryAfter(Duration delay) {
        if (input instanceof RunningTimers.Fired fired && fired.period() == null) {
            Objects.requireNonNull(timers).arm(fired, delay);
        } else if (input instanceof Piped) {
            behavior.awaitPipe();
            activation.later(delay, input);
        } else if (input instanceof MessageRelay.Reaction) {
            activation.later(delay, input);
        }
    }
}
