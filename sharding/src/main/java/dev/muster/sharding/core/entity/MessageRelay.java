package dev.muster.sharding.core.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.core.behavior.MessageForwarder;
import dev.muster.sharding.core.behavior.WriteBlockedException;
import dev.muster.sharding.core.delivery.DeferredOutboxReply;
import dev.muster.sharding.core.delivery.DeliveryEntry.HandledMessage;
import dev.muster.sharding.core.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.core.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.core.delivery.Inbox;
import dev.muster.sharding.core.delivery.Outbox;
import dev.muster.sharding.core.delivery.Reminders;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.EntityName;
import dev.muster.sharding.foundation.request.FailureCodec;
import dev.muster.sharding.foundation.request.InboxNotice;
import dev.muster.sharding.foundation.request.ReplyStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends the outbox messages of one entity instance until each is answered. It also sends settlement queries, which ask
 * the sender of a handled message whether it can be removed from the inbox. Replies arrive through the mailbox, and
 * {@link ReplyRunner} runs their handlers. A message whose delivery or reply handler fails delays only the messages to
 * the same receiver. Not thread safe: the instance owns it.
 */
final class MessageRelay {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    /**
     * The fact that a message was answered is stored with the entity's next write, or by a separate write if there is
     * none within this delay. It is shorter than the time until the sender's wake-up, which then finds nothing to do.
     */
    private static final Duration PROGRESS_FLUSH_DELAY = Duration.ofSeconds(5);
    /** The same for a consumer's forwarder, whose stored outbox shows others whether the consumer has caught up. */
    private static final Duration FORWARDER_FLUSH_DELAY = Duration.ofSeconds(1);
    /** How often a blocked reminder checks whether its wait is over. */
    private static final Duration BLOCKED_POLL_INTERVAL = Duration.ofMillis(200);
    /**
     * An erasure that has not been retried for this long was abandoned. Longer than the longest backoff of a message.
     */
    private static final long ERASURE_TIMEOUT_NANOS = Duration.ofMinutes(2).toNanos();
    /** A warning is logged when a message has failed this many times in a row. */
    private static final int FAILURES_BEFORE_WARNING = 8;

    private final EntityMailbox mailbox;
    private final EntityTypeContext typeContext;
    private final DeliveryTracker tracker;
    private final ReminderSchedule reminders;
    /**
     * The results of settlement queries that have not been applied. They are also taken after each write, because in the
     * mailbox they would wait behind the very messages that grow the inbox. Created with the first query.
     */
    private @Nullable Queue<SettlementResult> arrivedResults;
    /** Whether a {@link Tick} is scheduled. If so, the next field holds the time of the earliest one. */
    private boolean isTickScheduled;

    private long nextTickNanos;
    /** Whether a reply is waiting to be stored. If so, the next field holds the time of its separate write. */
    private boolean isProgressFlushScheduled;

    private long progressFlushNanos;
    private long lastErasureAttemptNanos;
    /** Whether recovery is complete, so that the delivery state reflects what is stored. */
    private boolean isRecovered;

    /** The outcome of sending the outbox message with the given number: a reply or a failure. */
    record SendOutcome(
            long number, @Nullable Object reply, @Nullable Throwable failure) {
        /** Returns whether the receiver has replied to the message or rejected it. */
        boolean isAnswer() {
            return failure == null || failure instanceof RequestRejected;
        }
    }

    /** A sender's answer to whether a message in this entity's inbox is settled, that is, will never be sent again. */
    record SettlementResult(HandledMessage message, boolean isSettled) {}

    /** A timer message that makes the relay retry its sends and store its progress. */
    record Tick(MessageRelay relay, long dueNanos) {}

    MessageRelay(EntityMailbox mailbox, EntityTypeContext typeContext) {
        this.mailbox = mailbox;
        this.typeContext = typeContext;
        this.tracker = new DeliveryTracker(
                typeContext.protocol(),
                typeContext.retention(),
                mailbox.platform().random().nextLong(1, Long.MAX_VALUE / 2));
        this.reminders = new ReminderSchedule(mailbox, tracker);
        this.isRecovered = mailbox.isActive() || mailbox.isDormant();
    }

    DeliveryTracker tracker() {
        return tracker;
    }

    EntityName self() {
        return new EntityName(typeContext.typeName(), mailbox.entityId());
    }

    ReminderSchedule reminders() {
        return reminders;
    }

    /**
     * Restores the retry state of the previous instance, and ensures that a wake-up is scheduled for the recovered
     * work.
     */
    void onRecovered() {
        isRecovered = true;
        tracker.restoreRetryState(mailbox.shard().deliveryProgress().takeRetryState(mailbox.entityId()));
        publishUnanswered();
        removeResolvedFailures();
        reminders.restoreWakeup();
    }

    /** Returns whether the outbox is not empty or a reminder is due. */
    boolean hasWorkNow() {
        Outbox outbox = tracker.outbox();
        return (outbox != null && outbox.size() > 0) || reminders.isAnyDue();
    }

    /** Delays the next attempt of a reply or a reminder whose handler or write has failed. Ignores any other input. */
    void backOffFailedInput(@Nullable Object input, Throwable cause) {
        Outbox outbox = tracker.outbox();
        if (input instanceof Reminder reminder) {
            reminders.postpone(reminder, Reminders.RETRY_DELAY, cause);
        } else if (input instanceof SendOutcome outcome && outbox != null) {
            OutgoingMessage message = outbox.findInFlight(outcome.number());
            if (message != null) {
                onDeliveryFailed(outbox, message, outcome, cause);
            }
        }
    }

    /** Converts a reply to the form in which it is stored while its handler is blocked. */
    DeferredOutboxReply toDeferredReply(SendOutcome outcome) {
        OutgoingMessage message =
                Objects.requireNonNull(Objects.requireNonNull(tracker.outbox()).findInFlight(outcome.number()));
        Throwable rejection = outcome.failure();
        return new DeferredOutboxReply(
                message,
                rejection == null
                        ? EncodedReply.success(typeContext.outboxSender().encodeReply(message, outcome.reply()))
                        : FailureCodec.rejected(
                                rejection instanceof RequestRejected rejected
                                        ? rejected.code().orElse(null)
                                        : null,
                                String.valueOf(rejection.getMessage()),
                                rejection instanceof RequestRejected rejected
                                        && rejected.outcome() == RequestOutcome.APPLIED));
    }

    /** Returns the rejection of a discarded message in the form in which it is stored while its handler is blocked. */
    DeferredOutboxReply toDeferredRejection(RepairCommand command) {
        return new DeferredOutboxReply(
                Objects.requireNonNull(FailedAttempts.findMessage(command.item(), tracker)),
                EncodedReply.failure(ReplyStatus.REJECTED, RepairCommand.DISCARD_REASON));
    }

    /** Stops listing the messages and reminders that are no longer pending as overdue. */
    void removeResolvedFailures() {
        mailbox.shard().deliveryProgress().failedAttempts().removeResolved(mailbox.entityId(), tracker);
    }

    /** Starts the settlement queries and deliveries that can unblock a write. */
    void startUnblocking(WriteBlockedException blocked) {
        if (blocked.isErasure()) {
            lastErasureAttemptNanos = mailbox.platform().nanoTime();
        }
        sendPending();
    }

    /** Hands the delivery progress to the next instance. */
    void close() {
        if (isRecovered) {
            mailbox.shard().deliveryProgress().saveRetryState(mailbox.entityId(), tracker.retryState());
        }
    }

    private void publishUnanswered() {
        Outbox outbox = tracker.outbox();
        UnansweredMessages unanswered = null;
        if (outbox != null && outbox.unansweredCount() > 0) {
            Instant oldest = Instant.ofEpochMilli(TimeUnit.MICROSECONDS.toMillis(outbox.oldestUnsettledNumber()));
            unanswered = new UnansweredMessages(mailbox.entityId(), outbox.unansweredCount(), oldest);
        }
        mailbox.shard().deliveryProgress().setUnanswered(mailbox.entityId(), unanswered);
    }

    /**
     * Sends the outbox messages that are due, resumes unblocked reminders, and sends settlement queries. Requires a
     * node lease.
     */
    void sendPending() {
        Outbox outbox = tracker.outbox();
        if (outbox != null) {
            for (OutgoingMessage message :
                    outbox.takeMessagesToSend(mailbox.platform().nanoTime())) {
                typeContext
                        .outboxSender()
                        .send(message, outbox.deduplicationKeyOf(message, self()))
                        .whenComplete(
                                (reply, failure) -> mailbox.tell(new SendOutcome(message.number(), reply, failure)));
            }
            scheduleNextAttempt(outbox);
            publishUnanswered();
            removeResolvedFailures();
        }
        if (reminders.resumeBlocked()) {
            scheduleTick(BLOCKED_POLL_INTERVAL.toNanos());
        }
        Inbox inbox = tracker.inbox();
        if (inbox != null) {
            // An eviction that is stored after a write in progress would remove a newer message of the same sender.
            if (tracker.pendingChanges().isEmpty()) {
                applyArrivedResults(inbox);
            }
            sendSettlementQueries(inbox);
        }
    }

    private void sendSettlementQueries(Inbox inbox) {
        if (inbox.isDraining() && mailbox.platform().nanoTime() - lastErasureAttemptNanos > ERASURE_TIMEOUT_NANOS) {
            inbox.stopDraining();
        }
        for (HandledMessage handled : inbox.takeSendersToQuery()) {
            Queue<SettlementResult> results = arrivedResults == null ? new ConcurrentLinkedQueue<>() : arrivedResults;
            arrivedResults = results;
            typeContext.outboxSender().queryIsSettled(handled).whenComplete((isSettled, failure) -> {
                SettlementResult result = new SettlementResult(handled, failure == null && isSettled);
                results.add(result);
                mailbox.tell(result);
            });
        }
    }

    private void scheduleNextAttempt(Outbox outbox) {
        long nowNanos = mailbox.platform().nanoTime();
        long delayNanos = outbox.nanosUntilNextRetry(nowNanos);
        if (outbox.hasUnstoredSettlements()) {
            if (!isProgressFlushScheduled) {
                progressFlushNanos =
                        nowNanos + (isForwarder() ? FORWARDER_FLUSH_DELAY : PROGRESS_FLUSH_DELAY).toNanos();
            }
            delayNanos = Math.min(delayNanos, Math.max(0, progressFlushNanos - nowNanos));
        }
        isProgressFlushScheduled = outbox.hasUnstoredSettlements();
        if (delayNanos != Long.MAX_VALUE) {
            scheduleTick(delayNanos);
        }
    }

    private void scheduleTick(long delayNanos) {
        long atNanos = mailbox.platform().nanoTime() + delayNanos;
        if (!isTickScheduled || atNanos - nextTickNanos < 0) {
            isTickScheduled = true;
            nextTickNanos = atNanos;
            mailbox.tellAfter(Duration.ofNanos(Math.max(1, delayNanos)), new Tick(this, atNanos));
        }
    }

    /**
     * Returns whether an outbox message or a settlement query is awaiting its reply, which passivation would lose.
     * Thread safe; the result may be stale.
     */
    boolean isSending() {
        Outbox outbox = tracker.outbox();
        Inbox inbox = tracker.inbox();
        return (outbox != null && outbox.hasMessagesInFlight()) || (inbox != null && inbox.hasQueriesInFlight());
    }

    /**
     * Consumes a tick. Returns false if it is stale, because it belongs to an earlier instance or an earlier tick has
     * replaced it. Accepting a replaced tick would double the ticks in each round, because a round can schedule two.
     */
    boolean acceptTick(Tick tick) {
        boolean isExpected = tick.relay() == this && isTickScheduled && tick.dueNanos() == nextTickNanos;
        isTickScheduled &= !isExpected;
        return isExpected;
    }

    /**
     * Returns whether a reply has waited long enough for another write to store it. If so, its wait starts again, in
     * case it cannot be stored now.
     */
    boolean takeDueProgressFlush() {
        boolean isDue = isProgressFlushScheduled && mailbox.platform().nanoTime() - progressFlushNanos >= 0;
        isProgressFlushScheduled &= !isDue;
        return isDue;
    }

    boolean isForwarder() {
        return MessageForwarder.class.isAssignableFrom(typeContext.protocol().entityClass());
    }

    /** Returns whether a message was answered, or a sender removed from the inbox, since the last write. */
    boolean hasUnstoredProgress() {
        Outbox outbox = tracker.outbox();
        Inbox inbox = tracker.inbox();
        return (outbox != null && outbox.hasUnstoredSettlements()) || (inbox != null && inbox.hasUnstoredEvictions());
    }

    /** Applies the answers to settlement queries that no write has taken yet. */
    void onSettlementResult() {
        Inbox inbox = tracker.inbox();
        // Continue only after progress, or the same query would repeat forever.
        if (inbox != null && applyArrivedResults(inbox)) {
            sendSettlementQueries(inbox);
        }
    }

    /** Returns whether a sender was evicted or no longer delays an erasure. */
    private boolean applyArrivedResults(Inbox inbox) {
        if (arrivedResults == null) {
            return false;
        }
        boolean hasProgressed = false;
        for (SettlementResult result = arrivedResults.poll(); result != null; result = arrivedResults.poll()) {
            inbox.onSettlementQueryResult(result.message(), result.isSettled());
            boolean isIgnored = !result.isSettled()
                    && inbox.isDraining()
                    && !typeContext
                            .outboxSender()
                            .isHosted(result.message().origin().sender().type());
            if (isIgnored) {
                inbox.ignoreForErasure(result.message().origin());
            }
            hasProgressed |= result.isSettled() || isIgnored;
        }
        return hasProgressed;
    }

    /** Delays the next attempt of a message whose delivery or reply handler has failed. */
    void onDeliveryFailed(Outbox outbox, OutgoingMessage message, SendOutcome outcome, Throwable failure) {
        mailbox.shard()
                .deliveryProgress()
                .failedAttempts()
                .recordMessage(self(), message, outbox.queuedBehindFirst(message.to()), outcome.isAnswer(), failure);
        int failures = outbox.onSendFailed(
                message,
                mailbox.platform().nanoTime(),
                mailbox.platform().random().nextDouble(),
                InboxNotice.probesOf(outcome.failure()));
        if (failures == FAILURES_BEFORE_WARNING) {
            LOG.warn(
                    "Failed to deliver [{}] from {} to {}, or to handle the reply; retrying with " + "backoff: [{}]",
                    message.message().name(),
                    self(),
                    message.to(),
                    RequestRejector.describeFailure(failure));
        }
    }
}
