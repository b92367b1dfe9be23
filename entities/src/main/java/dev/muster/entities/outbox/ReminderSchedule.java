package dev.muster.entities.outbox;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.LegacyReply;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.FeatureInput;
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
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Fires the due reminders of one entity instance. One that fails, cannot be read or is throttled is postponed, so that
 * the others still fire. Not thread safe.
 */
final class ReminderSchedule {
    private static final Logger LOG = OneLineLogger.of(ReminderSchedule.class);

    private static final Duration UNREADABLE_RETRY_DELAY = Duration.ofMinutes(1);

    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final DeliveryTracker tracker;
    private final FailedAttempts failedAttempts;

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
            if (unreadable instanceof ReleaseMismatchException) {
                instance.typeContext().rollout().requestMoveToNewRelease(mailbox.entityId());
            }
            postpone(due, UNREADABLE_RETRY_DELAY, unreadable);
            return;
        }
        if (outputs == null) {
            tracker.clearCurrentInput();
            Objects.requireNonNull(tracker.reminders())
                    .postponeUntil(
                            due, mailbox.platform().currentTimeMillis() + FeatureInput.THROTTLE_DELAY.toMillis());
        } else {
            turn.perform(outputs);
        }
    }

    /**
     * Runs the handler of a reminder, or returns null if it is throttled.
     *
     * @throws ReleaseMismatchException if this release does not know the request
     * @throws UnserializableMessage if the request cannot be decoded
     */
    private @Nullable List<BehaviorOutput> runHandler(Turn turn, Reminder due) {
        EntityTypeContext typeContext = instance.typeContext();
        EntityBehavior behavior = instance.behavior();
        LegacyReply deferred = LegacyReply.fromReminder(due);
        if (deferred == null) {
            Object request = typeContext.protocol().decodeRequest(due.request());
            typeContext
                    .rollout()
                    .unreadValues()
                    .requireKnownFields(typeContext.protocol(), behavior.id(), due.request());
            return instance.isThrottled(request.getClass())
                    ? null
                    : turn.runHandler(
                            request.getClass(),
                            due.trace(),
                            due.context(),
                            () -> behavior.receiveWithoutCaller(request));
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

    private final class ReminderTurn extends Turn {
        private final Reminder due;

        ReminderTurn(Reminder due) {
            super(instance, due);
            this.due = due;
        }

        @Override
        protected boolean isStoredWork() {
            return true;
        }

        @Override
        protected void onFailed(Throwable cause) {
            postpone(due, mailbox.isStoreFailure(cause) ? Backoff.MAX_STORE_DELAY : Reminders.RETRY_DELAY, cause);
        }
    }
}
