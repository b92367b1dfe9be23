package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.delivery.DeferredReaction;
import dev.muster.sharding.delivery.ErasureWaits;
import dev.muster.sharding.delivery.Inbox;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.Verdict;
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
    private static final Duration SETTLES_AFTER = Duration.ofSeconds(1);
    /** How often a blocked reminder checks whether its wait is over. */
    private static final Duration BLOCKED_POLL_INTERVAL = Duration.ofMillis(200);
    /** An erasure that has not been tried for this long was abandoned. Longer than the longest back-off of a message. */
    private static final long ERASURE_TIMEOUT_NANOS = Duration.ofMinutes(2).toNanos();
    /** After so many failures in a row people want to know. */
    private static final int FAILURES_TO_LOG = 8;

    private final Activation activation;
    private final Hosting hosting;
    private final LedgerKeeper keeper;
    private final ReminderSchedule reminders;
    private final EntityName self;
    /** Whether it will look again by itself, and when at the latest. */
    private boolean isPlanned;

    private long plannedNanos;
    private long lastErasureAttemptNanos;
    /** Recovery is complete, so the ledger reflects what is stored. */
    private boolean isRecovered;

    /** The answer to a message: a reply, or a failure. */
    record Reaction(
            long number, @Nullable Object reply, @Nullable Throwable failure) {}

    /** The answer to a question about a message of another entity. */
    record Assurance(Incoming about, boolean isSettled) {}

    /** Time has passed. */
    record Look(MessageRelay by) {}

    MessageRelay(Activation activation, Hosting hosting) {
        this.activation = activation;
        this.hosting = hosting;
        this.keeper = new LedgerKeeper(
                hosting.protocol(),
                hosting.retention(),
                ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE / 2));
        this.reminders = new ReminderSchedule(activation, keeper);
        this.self = new EntityName(hosting.typeName(), activation.entityId());
        this.isRecovered = activation.isPresent();
    }

    /** What the entity remembers beside its state. */
    LedgerKeeper keeper() {
        return keeper;
    }

    EntityName self() {
        return self;
    }

    ReminderSchedule reminders() {
        return reminders;
    }

    /** Continues where the previous instance stopped, and makes sure that the entity will be woken for its work. */
    void recovered() {
        isRecovered = true;
        keeper.resume(activation.deliveryProgress().takeRetries(self.id()));
        publishUnanswered();
        reminders.restoreWakeup();
    }

    /** Returns whether there is a message to send or to settle, or a reminder to fire. */
    boolean hasWorkNow() {
        Outbox outbox = keeper.outbox();
        return (outbox != null && outbox.size() > 0) || reminders.isAnyDue();
    }

    /** Backs off from the reply or the reminder whose handler or write has failed. Ignores any other input. */
    void backOff(@Nullable Object input, Throwable cause) {
        Outbox outbox = keeper.outbox();
        if (input instanceof Reminder reminder) {
            reminders.postpone(reminder, Reminders.FAILED_PAUSE);
        } else if (input instanceof Reaction reaction && outbox != null) {
            Outgoing message = outbox.underWay(reaction.number());
            if (message != null) {
                failed(outbox, message, cause);
            }
        }
    }

    /** Returns a reply in the form in which it is stored while its handler has to wait. */
    DeferredReaction defer(Reaction reaction) {
        Outgoing message =
                Objects.requireNonNull(Objects.requireNonNull(keeper.outbox()).underWay(reaction.number()));
        Throwable rejection = reaction.failure();
        return new DeferredReaction(
                message,
                rejection == null
                        ? Answer.success(hosting.courier().encodeReply(message, reaction.reply()))
                        : Answer.of(Verdict.REJECTED, String.valueOf(rejection.getMessage())));
    }

    /** Starts the queries and deliveries that can end a wait. */
    void workToward(MustWait wait) {
        if (wait.isErasure()) {
            lastErasureAttemptNanos = System.nanoTime();
        }
        send();
    }

    /** Hands the delivery progress to the next instance. */
    void close() {
        if (isRecovered) {
            activation.deliveryProgress().saveRetries(self.id(), keeper.retryState());
        }
    }

    private void publishUnanswered() {
        Outbox outbox = keeper.outbox();
        UnansweredMessages unanswered = null;
        if (outbox != null && outbox.unanswered() > 0) {
            Instant oldest = Instant.ofEpochMilli(TimeUnit.MICROSECONDS.toMillis(outbox.oldest()));
            unanswered = new UnansweredMessages(self.id(), outbox.unanswered(), oldest);
        }
        activation.deliveryProgress().setUnanswered(self.id(), unanswered);
    }

    /** Sends what may go now. The entity's node has a lease. */
    void send() {
        Outbox outbox = keeper.outbox();
        if (outbox != null) {
            for (Outgoing message : outbox.take(System.nanoTime())) {
                hosting.courier()
                        .send(message, outbox.keyOf(message, self))
                        .whenComplete(
                                (reply, failure) -> activation.tell(new Reaction(message.number(), reply, failure)));
            }
            plan(outbox);
            publishUnanswered();
        }
        if (reminders.resumeBlocked()) {
            lookAgainIn(BLOCKED_POLL_INTERVAL.toNanos());
        }
        Inbox inbox = keeper.inbox();
        if (inbox != null) {
            ask(inbox);
        }
    }

    private void ask(Inbox inbox) {
        if (inbox.isDraining() && System.nanoTime() - lastErasureAttemptNanos > ERASURE_TIMEOUT_NANOS) {
            inbox.stopDraining();
        }
        for (Incoming incoming : inbox.toAsk()) {
            hosting.courier()
                    .isSettled(incoming)
                    .whenComplete((isSettled, failure) ->
                            activation.tell(new Assurance(incoming, failure == null && isSettled)));
        }
    }

    private void plan(Outbox outbox) {
        long pauseNanos = outbox.nextInNanos(System.nanoTime());
        if (outbox.hasAnswered()) {
            pauseNanos = Math.min(pauseNanos, SETTLES_AFTER.toNanos());
        }
        if (pauseNanos != Long.MAX_VALUE) {
            lookAgainIn(pauseNanos);
        }
    }

    private void lookAgainIn(long pauseNanos) {
        long atNanos = System.nanoTime() + pauseNanos;
        if (!isPlanned || atNanos - plannedNanos < 0) {
            isPlanned = true;
            plannedNanos = atNanos;
            activation.later(Duration.ofNanos(Math.max(1, pauseNanos)), new Look(this));
        }
    }

    /** Whether a message is under way. For any thread. */
    boolean isSending() {
        Outbox outbox = keeper.outbox();
        return outbox != null && outbox.isSending();
    }

    /** Time has passed. False if it is not that for which it has waited. */
    boolean looks(Look look) {
        boolean isAwaited = look.by() == this && isPlanned;
        isPlanned &= !isAwaited;
        return isAwaited;
    }

    /** Returns whether a message was answered, or a sender removed from the inbox, since the last write. */
    boolean hasUnstoredProgress() {
        Outbox outbox = keeper.outbox();
        Inbox inbox = keeper.inbox();
        return (outbox != null && outbox.hasAnswered()) || (inbox != null && inbox.hasForgotten());
    }

    /** Somebody has said whether a message of theirs will come again. */
    void takes(Assurance assurance) {
        Inbox inbox = keeper.inbox();
        if (inbox != null) {
            inbox.told(assurance.about(), assurance.isSettled());
            boolean isIgnored = !assurance.isSettled()
                    && inbox.isDraining()
                    && !hosting.courier()
                            .isHosted(assurance.about().origin().sender().type());
            if (isIgnored) {
                inbox.ignoreForErasure(assurance.about().origin());
            }
            if (assurance.isSettled() || isIgnored) { // else it would ask for ever
                ask(inbox);
            }
        }
    }

    /** Backs off from a message whose delivery or reply handler has failed. */
    void failed(Outbox outbox, Outgoing message, Throwable failure) {
        int failures = outbox.failed(
                message,
                System.nanoTime(),
                ThreadLocalRandom.current().nextDouble(),
                ErasureWaits.parse(failure instanceof Overloaded ? failure.getMessage() : null));
        if (failures == FAILURES_TO_LOG) {
            LOG.warn(
                    "Failed to deliver [{}] from {} to {}, or to handle the reply; retrying with back-off: [{}]",
                    message.message().name(),
                    self,
                    message.to(),
                    Refusals.text(failure));
        }
    }
}
