package dev.muster.sharding.core.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.delivery.DeferredOutboxReply;
import dev.muster.sharding.core.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.core.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.observation.EntityStep.Result;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.FailureCodec;
import dev.muster.sharding.foundation.request.ReplyStatus;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;

/**
 * Runs the handlers of due reminders. A reminder that fails, cannot be read or has to wait is postponed, so the others
 * still fire. There is one for each entity type; an entity's own state is in its {@link ReminderSchedule}.
 */
final class ReminderRunner {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    private static final Duration UNREADABLE_RETRY_DELAY = Duration.ofMinutes(1);

    private final EntityTypeContext typeContext;

    ReminderRunner(EntityTypeContext typeContext) {
        this.typeContext = typeContext;
    }

    /** Fires one due reminder, or registers the next wake-up if there is none. Requires a node lease. */
    void fireNext(EntityInstance instance, MessageRelay relay) {
        EntityMailbox mailbox = instance.mailbox();
        ReminderSchedule schedule = relay.reminders();
        for (Reminder due = schedule.firstDue(); due != null; due = schedule.firstDue()) {
            fire(instance, relay, due);
            if (mailbox.isWriting()) {
                mailbox.requestWakeup(); // The next reminder goes through the mailbox, so that it does not starve
                // requests.
                return;
            }
        }
        schedule.updateWakeup();
    }

    private void fire(EntityInstance instance, MessageRelay relay, Reminder due) {
        List<BehaviorOutput> outputs;
        try {
            outputs = runHandler(instance, due);
        } catch (Throwable unreadable) { // A request's constructor and an upcast are user code.
            instance.endObservation(Result.REFUSED, null);
            LOG.warn(
                    "{} failed to decode its reminder [{}] and will retry later: [{}]",
                    instance.mailbox().label(),
                    due.name(),
                    RequestRejector.describeFailure(unreadable));
            relay.reminders().postpone(due, UNREADABLE_RETRY_DELAY, unreadable);
            return;
        }
        relay.tracker().beginReminder(due);
        instance.performInternalInput(due, outputs);
    }

    /**
     * Runs the handler of a reminder.
     *
     * @throws ReleaseMismatchException if this release does not know the request
     * @throws UnserializableMessage if the request cannot be decoded
     */
    private List<BehaviorOutput> runHandler(EntityInstance instance, Reminder due) {
        EntityBehavior behavior = instance.behavior();
        DeferredOutboxReply deferred = DeferredOutboxReply.fromReminder(due);
        if (deferred == null) {
            Object request = typeContext.protocol().decodeRequest(due.request());
            return instance.observeHandler(
                    request.getClass(), due.trace(), () -> behavior.receiveWithoutCaller(request));
        }
        OutgoingMessage message = deferred.message();
        EncodedReply answer = deferred.answer();
        Object sent = typeContext.outboxSender().decodeMessage(message);
        List<BehaviorOutput> outputs = instance.observeHandler(
                ReplyRunner.Answer.class,
                due.trace(),
                () -> answer.status() == ReplyStatus.SUCCESS
                        ? behavior.receiveReply(
                                message.tag(), sent, typeContext.outboxSender().decodeReply(message, answer.value()))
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
}
