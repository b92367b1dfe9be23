package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.WriteBlockedException;
import dev.muster.sharding.core.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.core.delivery.Outbox;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.request.FailureCodec;
import dev.muster.sharding.foundation.request.OutboxMessageKey;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.RequestDelivery;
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
    private final EntityMailbox mailbox;
    private final EntityBehavior behavior;
    /** Not null if the input is a timer. */
    private final @Nullable RunningTimers timers;

    InputRetry(@Nullable Object input, EntityMailbox mailbox, EntityBehavior behavior, @Nullable RunningTimers timers) {
        this.input = input;
        this.mailbox = mailbox;
        this.behavior = behavior;
        this.timers = timers;
    }

    /**
     * Postpones an input whose write has to wait for a rollout.
     *
     * @param relay not null if the input is a reminder
     */
    void postponeForRollout(ReleaseMismatchException reason, @Nullable MessageRelay relay) {
        if (input instanceof RequestDelivery delivery) {
            RequestRejector.rejectUntilRolloutEnds(delivery, reason);
        } else if (input instanceof Reminder reminder) {
            Objects.requireNonNull(relay).reminders().postpone(reminder, LONG_DELAY, reason);
        } else {
            retryAfter(LONG_DELAY);
        }
    }

    /** Postpones an input whose write has to wait for stored messages. */
    void postponeForPendingMessages(WriteBlockedException blocked, MessageRelay relay) {
        if (input instanceof RequestDelivery delivery && delivery.isFromCaller()) {
            if (behavior.environment().waitsForOutbox()) {
                mailbox.getOrCreateQueue().block(delivery, blocked);
            } else {
                delivery.replyTo()
                        .fail(ReplyStatus.NOT_OWNER, delivery.label() + " cannot do this yet: " + blocked.getMessage());
            }
        } else if (input instanceof RequestDelivery message) {
            // Its sender retries, and sends nothing else to this entity until then.
            String text = message.label() + " cannot do this yet: " + blocked.getMessage();
            Outbox outbox = relay.tracker().outbox();
            if (blocked.isErasure() && outbox != null && outbox.unansweredCount() > 0 && !isFromSelf(message, outbox)) {
                message.replyTo().replyEncoded(FailureCodec.erasureBlocked(text, outbox.erasureProbes()));
            } else {
                message.replyTo().requestRetry(message, text);
            }
        } else if (input instanceof Reminder reminder) {
            relay.reminders().block(reminder, blocked);
        } else {
            retryAfter(BLOCKED_DELAY);
        }
        relay.startUnblocking(blocked);
    }

    private static boolean isFromSelf(RequestDelivery message, Outbox outbox) {
        return message.key() instanceof OutboxMessageKey key && key.origin().generation() == outbox.generationId();
    }

    private void retryAfter(Duration delay) {
        if (input instanceof RunningTimers.TimerFired timerFired && timerFired.period() == null) {
            Objects.requireNonNull(timers).start(timerFired, delay);
        } else if (input instanceof Piped) {
            behavior.markPipePendingAgain();
            mailbox.tellAfter(delay, input);
        } else if (input instanceof MessageRelay.SendOutcome) {
            mailbox.tellAfter(delay, input);
        }
    }
}
