package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.delivery.Agenda;
import dev.muster.sharding.delivery.DeferredReaction;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.observation.Step.Result;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Fires the reminders of one entity instance, and keeps the entity's entry in the shard's agenda up to date. A reminder
 * that fails, cannot be read or has to wait is postponed, so the others still fire. Not thread safe.
 */
final class ReminderRunner {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    private static final Duration UNREADABLE_PAUSE = Duration.ofMinutes(1);

    private final EntityInstance instance;
    private final Activation activation;
    private final Hosting hosting;
    private final LedgerKeeper keeper;
    /** The wake-up time that this instance has registered in the agenda. */
    private long registeredMillis = Agenda.NEVER;
    /** The reminders that wait for stored messages. Null until there is one. */
    private @Nullable Map<Reminder, MustWait> blocked;

    private boolean hasLoggedBlocked;

    ReminderRunner(EntityInstance instance, Activation activation, Hosting hosting, LedgerKeeper keeper) {
        this.instance = instance;
        this.activation = activation;
        this.hosting = hosting;
        this.keeper = keeper;
    }

    /** Starts a write, after registering a wake-up if the write adds work that needs an earlier one. */
    void write(Runnable write) {
        long wakeMillis = keeper.wakeMillis(System.currentTimeMillis());
        if (wakeMillis < registeredMillis) {
            activation.enter(wakeMillis, () -> {
                registeredMillis = wakeMillis;
                write.run();
            });
        } else {
            write.run();
        }
    }

    /** Registers the wake-up for recovered work again, in case the agenda has lost it. */
    void restoreWakeup() {
        long wakeMillis = keeper.nextWakeMillis(System.currentTimeMillis());
        if (wakeMillis != Agenda.NEVER) {
            activation.ensureWakeup(wakeMillis);
        }
    }

    /** Replaces the entity's entry in the agenda by the time of its next work. */
    void updateWakeup() {
        registeredMillis = keeper.nextWakeMillis(System.currentTimeMillis());
        activation.next(registeredMillis);
    }

    /** Avoids a wake-up for work that has been done since it was registered. */
    void beforePassivation() {
        if (registeredMillis != Agenda.NEVER && instance.mayAct()) {
            updateWakeup();
        }
    }

    boolean isAnyDue() {
        return firstDue() != null;
    }

    /** Fires one due reminder, or registers the next wake-up if there is none. Requires a node lease. */
    void fireNext() {
        for (Reminder due = firstDue(); due != null; due = firstDue()) {
            fire(due);
            if (activation.isWriting()) {
                activation.wake(); // The next reminder takes its turn with the requests.
                return;
            }
        }
        updateWakeup();
    }

    private @Nullable Reminder firstDue() {
        Reminders reminders = keeper.reminders();
        return reminders == null ? null : reminders.firstDue(System.currentTimeMillis());
    }

    private void fire(Reminder due) {
        List<Output> outputs;
        try {
            outputs = runHandler(due);
        } catch (Throwable unreadable) { // A request's constructor and an upcast are user code.
            instance.unwatch(Result.REFUSED, null);
            LOG.warn(
                    "{} cannot read its reminder [{}] yet: [{}]",
                    activation.label(),
                    due.name(),
                    Admission.text(unreadable));
            postpone(due, UNREADABLE_PAUSE);
            return;
        }
        keeper.takes(due);
        instance.react(due, outputs);
    }

    /**
     * Runs the handler of a reminder.
     *
     * @throws NotYet if this release does not know the request
     * @throws UnserializableMessage if the request cannot be decoded
     */
    private List<Output> runHandler(Reminder due) {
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

    void postpone(Reminder reminder, Duration pause) {
        Reminders reminders = keeper.reminders();
        if (reminders != null) {
            reminders.retryAt(reminder, System.currentTimeMillis() + pause.toMillis());
        }
    }

    /** Postpones a reminder until its wait is over, or until the next periodic attempt. */
    void block(Reminder reminder, MustWait wait) {
        if (blocked == null) {
            blocked = new LinkedHashMap<>();
        }
        if (blocked.put(reminder, wait) != null && !hasLoggedBlocked) {
            hasLoggedBlocked = true;
            LOG.warn(
                    "{} is delaying its reminder [{}] because {}",
                    activation.label(),
                    reminder.name(),
                    wait.getMessage());
        }
        postpone(reminder, Admission.LONG_PAUSE);
    }

    /** Resumes the reminders whose wait is over. Returns whether any is still blocked. */
    boolean resumeBlocked() {
        Reminders reminders = keeper.reminders();
        if (blocked == null || reminders == null) {
            return false;
        }
        blocked.entrySet().removeIf(waiting -> {
            if (!reminders.has(waiting.getKey())) {
                return true;
            }
            if (!waiting.getValue().isOver()) {
                return false;
            }
            reminders.retryAt(waiting.getKey(), 0);
            activation.wake();
            return true;
        });
        return !blocked.isEmpty();
    }
}
