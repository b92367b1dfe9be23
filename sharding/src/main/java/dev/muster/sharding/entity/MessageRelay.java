package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.behavior.DeliveryTracker;
import dev.muster.sharding.behavior.WriteBlockedException;
import dev.muster.sharding.delivery.DeferredOutboxReply;
import dev.muster.sharding.delivery.DeliveryEntry.HandledMessage;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.delivery.ErasureDeadlockProbes;
import dev.muster.sharding.delivery.Inbox;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.ReplyStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends the stored messages of one entity instance until each is answered, and asks other entities whether their
 * messages can be removed from the inbox. Replies arrive through the mailbox, and {@link ReplyRunner} runs their
 * handlers. A message whose delivery or reply handler fails pauses only the messages to the same receiver. Not thread
 * safe: the instance owns it.
 */
final class MessageRelay {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    /** What was answered is stored with the next write, or after this time. */
    private static final Duration PROGRESS_FLUSH_DELAY = Duration.ofSeconds(1);
    /** How often a blocked reminder checks whether its wait is over. */
    private static final Duration BLOCKED_POLL_INTERVAL = Duration.ofMillis(200);
    /** An erasure that has not been tried for this long was abandoned. Longer than the longest back-off of a message. */
    private static final long ERASURE_TIMEOUT_NANOS = Duration.ofMinutes(2).toNanos();
    /** After so many failures in a row people want to know. */
    private static final int FAILURES_BEFORE_WARNING = 8;

    private final Activation activation;
    private final EntityTypeContext typeContext;
    private final DeliveryTracker tracker;
    private final ReminderSchedule reminders;
    private final EntityName self;
    /** Whether it will look again by itself, and when at the latest. */
    private boolean isTickScheduled;

    private long nextTickNanos;
    private long lastErasureAttemptNanos;
    /** Recovery is complete, so the ledger reflects what is stored. */
    private boolean isRecovered;

    /** The answer to a message: a reply, or a failure. */
    record SendOutcome(
            long number, @Nullable Object reply, @Nullable Throwable failure) {}

    /** The answer to a question about a message of another entity. */
    record SettlementResult(HandledMessage message, boolean isSettled) {}

    /** Time has passed. */
    record Tick(MessageRelay relay) {}

    MessageRelay(Activation activation, EntityTypeContext typeContext) {
        this.activation = activation;
        this.typeContext = typeContext;
        this.tracker = new DeliveryTracker(
                typeContext.protocol(),
                typeContext.retention(),
                ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE / 2));
        this.reminders = new ReminderSchedule(activation, tracker);
        this.self = new EntityName(typeContext.typeName(), activation.entityId());
        this.isRecovered = activation.isActive();
    }

    /** What the entity remembers beside its state. */
    DeliveryTracker tracker() {
        return tracker;
    }

    EntityName self() {
        return self;
    }

    ReminderSchedule reminders() {
        return reminders;
    }

    /** Continues where the previous instance stopped, and makes sure that the entity will be woken for its work. */
    void onRecovered() {
        isRecovered = true;
        tracker.restoreRetryState(activation.deliveryProgress().takeRetryState(self.id()));
        publishUnanswered();
        reminders.restoreWakeup();
    }

    /** Returns whether there is a message to send or to settle, or a reminder to fire. */
    boolean hasWorkNow() {
        Outbox outbox = tracker.outbox();
        return (outbox != null && outbox.size() > 0) || reminders.isAnyDue();
    }

    /** Backs off from the reply or the reminder whose handler or write has failed. Ignores any other input. */
    void backOffFailedInput(@Nullable Object input, Throwable cause) {
        Outbox outbox = tracker.outbox();
        if (input instanceof Reminder reminder) {
            reminders.postpone(reminder, Reminders.RETRY_DELAY);
        } else if (input instanceof SendOutcome outcome && outbox != null) {
            OutgoingMessage message = outbox.findInFlight(outcome.number());
            if (message != null) {
                onDeliveryFailed(outbox, message, cause);
            }
        }
    }

    /** Returns a reply in the form in which it is stored while its handler has to wait. */
    DeferredOutboxReply toDeferredReply(SendOutcome outcome) {
        OutgoingMessage message =
                Objects.requireNonNull(Objects.requireNonNull(tracker.outbox()).findInFlight(outcome.number()));
        Throwable rejection = outcome.failure();
        return new DeferredOutboxReply(
                message,
                rejection == null
                        ? EncodedReply.success(typeContext.outboxSender().encodeReply(message, outcome.reply()))
                        : EncodedReply.failure(ReplyStatus.REJECTED, String.valueOf(rejection.getMessage())));
    }

    /** Starts the queries and deliveries that can end a wait. */
    void startUnblocking(WriteBlockedException blocked) {
        if (blocked.isErasure()) {
            lastErasureAttemptNanos = System.nanoTime();
        }
        sendPending();
    }

    /** Hands the delivery progress to the next instance. */
    void close() {
        if (isRecovered) {
            activation.deliveryProgress().saveRetryState(self.id(), tracker.retryState());
        }
    }

    private void publishUnanswered() {
        Outbox outbox = tracker.outbox();
        UnansweredMessages unanswered = null;
        if (outbox != null && outbox.unansweredCount() > 0) {
            Instant oldest = Instant.ofEpochMilli(TimeUnit.MICROSECONDS.toMillis(outbox.oldestUnsettledNumber()));
            unanswered = new UnansweredMessages(self.id(), outbox.unansweredCount(), oldest);
        }
        activation.deliveryProgress().setUnanswered(self.id(), unanswered);
    }

    /** Sends what may go now. The entity's node has a lease. */
    void sendPending() {
        Outbox outbox = tracker.outbox();
        if (outbox != null) {
            for (OutgoingMessage message : outbox.takeMessagesToSend(System.nanoTime())) {
                typeContext
                        .outboxSender()
                        .send(message, outbox.deduplicationKeyOf(message, self))
                        .whenComplete(
                                (reply, failure) -> activation.tell(new SendOutcome(message.number(), reply, failure)));
            }
            scheduleNextAttempt(outbox);
            publishUnanswered();
        }
        if (reminders.resumeBlocked()) {
            scheduleTick(BLOCKED_POLL_INTERVAL.toNanos());
        }
        Inbox inbox = tracker.inbox();
        if (inbox != null) {
            sendSettlementQueries(inbox);
        }
    }

    private void sendSettlementQueries(Inbox inbox) {
        if (inbox.isDraining() && System.nanoTime() - lastErasureAttemptNanos > ERASURE_TIMEOUT_NANOS) {
            inbox.stopDraining();
        }
        for (HandledMessage handled : inbox.takeSendersToQuery()) {
            typeContext
                    .outboxSender()
                    .queryIsSettled(handled)
                    .whenComplete((isSettled, failure) ->
                            activation.tell(new SettlementResult(handled, failure == null && isSettled)));
        }
    }

    private void scheduleNextAttempt(Outbox outbox) {
        long delayNanos = outbox.nanosUntilNextRetry(System.nanoTime());
        if (outbox.hasUnstoredSettlements()) {
            delayNanos = Math.min(delayNanos, PROGRESS_FLUSH_DELAY.toNanos());
        }
        if (delayNanos != Long.MAX_VALUE) {
            scheduleTick(delayNanos);
        }
    }

    private void scheduleTick(long delayNanos) {
        long atNanos = System.nanoTime() + delayNanos;
        if (!isTickScheduled || atNanos - nextTickNanos < 0) {
            isTickScheduled = true;
            nextTickNanos = atNanos;
            activation.tellAfter(Duration.ofNanos(Math.max(1, delayNanos)), new Tick(this));
        }
    }

    /** Whether a message is under way. For any thread. */
    boolean isSending() {
        Outbox outbox = tracker.outbox();
        return outbox != null && outbox.hasMessagesInFlight();
    }

    /** Time has passed. False if it is not that for which it has waited. */
    boolean acceptTick(Tick tick) {
        boolean isExpected = tick.relay() == this && isTickScheduled;
        isTickScheduled &= !isExpected;
        return isExpected;
    }

    /** Returns whether a message was answered, or a sender removed from the inbox, since the last write. */
    boolean hasUnstoredProgress() {
        Outbox outbox = tracker.outbox();
        Inbox inbox = tracker.inbox();
        return (outbox != null && outbox.hasUnstoredSettlements()) || (inbox != null && inbox.hasUnstoredEvictions());
    }

    /** Somebody has said whether a message of theirs will come again. */
    void onSettlementResult(SettlementResult result) {
        Inbox inbox = tracker.inbox();
        if (inbox != null) {
            inbox.onSettlementQueryResult(result.message(), result.isSettled());
            boolean isIgnored = !result.isSettled()
                    && inbox.isDraining()
                    && !typeContext
                            .outboxSender()
                            .isHosted(result.message().origin().sender().type());
            if (isIgnored) {
                inbox.ignoreForErasure(result.message().origin());
            }
            if (result.isSettled() || isIgnored) { // else it would ask for ever
                sendSettlementQueries(inbox);
            }
        }
    }

    /** Backs off from a message whose delivery or reply handler has failed. */
    void onDeliveryFailed(Outbox outbox, OutgoingMessage message, Throwable failure) {
        int failures = outbox.onSendFailed(
                message,
                System.nanoTime(),
                ThreadLocalRandom.current().nextDouble(),
                ErasureDeadlockProbes.parseProbes(failure instanceof Overloaded ? failure.getMessage() : null));
        if (failures == FAILURES_BEFORE_WARNING) {
            LOG.warn(
                    "Failed to deliver [{}] from {} to {}, or to handle the reply; retrying with " + "backoff: [{}]",
                    message.message().name(),
                    self,
                    message.to(),
                    RequestRejector.describeFailure(failure));
        }
    }
}
