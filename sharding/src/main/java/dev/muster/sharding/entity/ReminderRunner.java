package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.delivery.DeferredReaction;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.observation.Step.Result;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;

/**
 * Runs the handlers of due reminders. A reminder that fails, cannot be read or has to wait is postponed, so the others
 * still fire. There is one for each entity type; an entity's own state is in its {@link ReminderSchedule}.
 */
final class ReminderRunner {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    private static final Duration UNREADABLE_PAUSE = Duration.ofMinutes(1);

    private final Hosting hosting;

    ReminderRunner(Hosting hosting) {
        this.hosting = hosting;
    }

    /** Fires one due reminder, or registers the next wake-up if there is none. Requires a node lease. */
    void fireNext(EntityInstance instance, MessageRelay relay) {
        Activation activation = instance.activation();
        ReminderSchedule schedule = relay.reminders();
        for (Reminder due = schedule.firstDue(); due != null; due = schedule.firstDue()) {
            fire(instance, relay, due);
            if (activation.isWriting()) {
                activation.wake(); // The next reminder takes its turn with the requests.
                return;
            }
        }
        schedule.updateWakeup();
    }

    private void fire(EntityInstance instance, MessageRelay relay, Reminder due) {
        List<Output> outputs;
        try {
            outputs = runHandler(instance, due);
        } catch (Throwable unreadable) { // A request's constructor and an upcast are user code.
            instance.unwatch(Result.REFUSED, null);
            LOG.warn(
                    "{} cannot read its reminder [{}] yet: [{}]",
                    instance.activation().label(),
                    due.name(),
                    Refusals.text(unreadable));
            relay.reminders().postpone(due, UNREADABLE_PAUSE);
            return;
        }
        relay.keeper().takes(due);
        instance.react(due, outputs);
    }

    /**
     * Runs the handler of a reminder.
     *
     * @throws NotYet if this release does not know the request
     * @throws UnserializableMessage if the request cannot be decoded
     */
    private List<Output> runHandler(EntityInstance instance, Reminder due) {
        EntityBehavior behavior = instance.behavior();
        DeferredReaction deferred = DeferredReaction.of(due);
        if (deferred == null) {
            Object request = hosting.protocol().request(due.request());
            return instance.decide(request.getClass(), due.trace(), () -> behavior.receiveAlone(request));
        }
        Outgoing message = deferred.message();
        Answer answer = deferred.answer();
        Object sent = hosting.courier().read(message);
        List<Output> outputs = instance.decide(
                Answer.class,
                due.trace(),
                () -> answer.verdict() == Verdict.SUCCESS
                        ? behavior.receiveReply(
                                message.tag(), sent, hosting.courier().decodeReply(message, answer.value()))
                        : behavior.receiveRejection(message.tag(), sent, answer.text()));
        return outputs == null ? behavior.remember() : outputs;
    }
}
