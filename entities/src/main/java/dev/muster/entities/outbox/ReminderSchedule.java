package dev.muster.entities.outbox;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.WriteBlockedException;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.LegacyReply;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.RequestRejector;
import dev.muster.entities.entity.Turn;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.ProcessType;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Fires the due reminders of one entity instance. One that fails, cannot be read or has to wait is postponed, so that
 * the others still fire. Not thread safe.
 */
final class ReminderSchedule {
    private static final Logger LOG = OneLineLogger.of(ReminderSchedule.class);

    /** A blocked reminder is tried again this often, in case the end of its wait goes unnoticed. */
    private static final Duration BLOCKED_RETRY_DELAY = Duration.ofSeconds(5);

    private static final Duration UNREADABLE_RETRY_DELAY = Duration.ofMinutes(1);

    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final DeliveryTracker tracker;
    private final FailedAttempts failedAttempts;

    /** The reminders whose writes are blocked by pending outbox messages. Null until there is one. */
    private @Nullable Map<Reminder, WriteBlockedException> blocked;

    private boolean hasLoggedBlocked;

    ReminderSchedule(EntityInstance instance, FailedAttempts failedAttempts) {
        this.instance = instance;
        this.mailbox = instance.mailbox();
        this.tracker = instance.getOrCreateTracker();
        this.failedAttempts = failedAttempts;
    }

    /** Fires due reminders until one writes, or else registers the next wake-up. Requires a node lease. */
    void fireNext() {
        for (Reminder due = firstDue(); due != null; due = firstDue()) {
            fire(due);
            if (mailbox.isWriting()) {
                mailbox.requestWakeup(); // The next one goes through the mailbox, so that it does not starve requests.
                return;
            }
        }
        instance.wakeup().update();
    }

    /** Returns whether Muster has set a reminder in order to delete data. */
    private boolean isExpiry(Reminder reminder) {
        ProcessType process = mailbox.entities().typeContext().protocol().process();
        return process != null && process.isExpiry(reminder.name());
    }

    private void fire(Reminder due) {
        long earlyMillis = due.dueMillis() - mailbox.platform().earliestMillis();
        if (earlyMillis > 0 && isExpiry(due)) { // The wall clock has jumped forward.
            Objects.requireNonNull(tracker.reminders())
                    .postponeUntil(due, mailbox.platform().currentTimeMillis() + earlyMillis);
            return;
        }
        Turn turn = new ReminderTurn(due);
        List<BehaviorOutput> outputs;
        tracker.beginReminder(due);
        try {
            outputs = runHandler(turn, due);
        } catch (Throwable unreadable) { // A request's constructor and an upcast are user code.
            tracker.clearCurrentInput();
            turn.endObservation(Result.REFUSED, null);
            LOG.warn(
                    "{} failed to decode its reminder [{}] and will retry later: [{}]",
                    mailbox.label(),
                    due.name(),
                    RequestRejector.describeFailure(unreadable));
            postpone(due, UNREADABLE_RETRY_DELAY, unreadable);
            return;
        }
        turn.perform(outputs);
    }

    /**
     * Runs the handler of a reminder.
     *
     * @throws ReleaseMismatchException if this release does not know the request
     * @throws UnserializableMessage if the request cannot be decoded
     */
    private List<BehaviorOutput> runHandler(Turn turn, Reminder due) {
        EntityTypeContext typeContext = instance.typeContext();
        EntityBehavior behavior = instance.behavior();
        LegacyReply deferred = LegacyReply.fromReminder(due);
        if (deferred == null) {
            Object request = typeContext.protocol().decodeRequest(due.request());
            typeContext
                    .rollout()
                    .unreadValues()
                    .requireKnownFields(typeContext.protocol(), behavior.id(), due.request());
            return turn.runHandler(
                    request.getClass(), due.trace(), due.context(), () -> behavior.receiveWithoutCaller(request));
        }
        OutgoingMessage message = deferred.message();
        EncodedReply answer = deferred.answer();
        Object sent = typeContext.outboxSender().decodeMessage(message);
        List<BehaviorOutput> outputs = turn.runHandler(
                ReplyTurn.Answer.class,
                due.trace(),
                due.context(),
                () -> answer.status() == ReplyStatus.SUCCESS
                        ? ReplyTurn.receiveReply(
                                instance,
                                message,
                                sent,
                                typeContext.outboxSender().decodeReply(message, answer.value()))
                        : behavior.receiveRejection(
                                message.tag(),
                                sent,
                                FailureCodec.decodeCode(answer.value()),
                                answer.text(),
                                FailureCodec.isApplied(answer.value())
                                        ? RequestOutcome.APPLIED
                                        : RequestOutcome.NOT_APPLIED));
        return outputs == null ? behavior.storeDeliveryState() : outputs;
    }

    private @Nullable Reminder firstDue() {
        Reminders reminders = tracker.reminders();
        return reminders == null ? null : reminders.firstDue(mailbox.platform().currentTimeMillis());
    }

    private void postpone(Reminder reminder, Duration delay, Throwable cause) {
        Reminders reminders = tracker.reminders();
        if (reminders != null) {
            reminders.postponeUntil(reminder, mailbox.platform().currentTimeMillis() + delay.toMillis());
            failedAttempts.recordReminder(new EntityName(mailbox.entityType(), mailbox.entityId()), reminder, cause);
        }
    }

    /** Postpones a reminder until its wait is over, or until the next periodic attempt. */
    private void block(Reminder reminder, WriteBlockedException cause) {
        if (blocked == null) {
            blocked = new LinkedHashMap<>();
        }
        if (blocked.put(reminder, cause) != null && !hasLoggedBlocked) {
            hasLoggedBlocked = true;
            LOG.warn(
                    "{} is delaying its reminder [{}] because {}",
                    mailbox.label(),
                    reminder.name(),
                    cause.getMessage());
        }
        postpone(reminder, BLOCKED_RETRY_DELAY, cause);
    }

    /** Resumes the reminders whose wait is over. Returns whether any is still blocked. */
    boolean resumeBlocked() {
        Reminders reminders = tracker.reminders();
        if (blocked == null || reminders == null) {
            return false;
        }
        blocked.entrySet().removeIf(waiting -> {
            if (!reminders.contains(waiting.getKey())) {
                return true;
            }
            if (!waiting.getValue().canRetry()) {
                return false;
            }
            reminders.postponeUntil(waiting.getKey(), 0);
            mailbox.requestWakeup();
            return true;
        });
        return !blocked.isEmpty();
    }

    private final class ReminderTurn extends Turn {
        private final Reminder due;

        ReminderTurn(Reminder due) {
            super(instance, due);
            this.due = due;
        }

        @Override
        protected Object rerunId() {
            LegacyReply deferred = LegacyReply.fromReminder(due);
            return deferred == null ? due : deferred.message();
        }

        @Override
        protected boolean isStoredWork() {
            return true;
        }

        @Override
        protected void onFailed(Throwable cause) {
            postpone(due, mailbox.isStoreFailure(cause) ? Backoff.MAX_STORE_DELAY : Reminders.RETRY_DELAY, cause);
        }

        @Override
        protected void retryLater(RuntimeException reason) {
            if (reason instanceof WriteBlockedException cause) {
                block(due, cause);
            } else {
                postpone(due, retryDelayFor(reason), reason);
            }
        }
    }
}
