package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.ProcessState;
import dev.muster.sharding.foundation.request.RequestDelivery;
import org.jspecify.annotations.Nullable;

/**
 * Updates the wake-up schedule at the start and the end of a process, where the need for a wake-up is known in
 * advance. Both updates only save time: every write still waits until the schedule covers it (see
 * {@link ReminderSchedule}).
 */
final class ProcessWakeups {
    private ProcessWakeups() {}

    /**
     * Registers a wake-up while a process is being recovered for its start request, so that the first write finds it
     * stored and does not wait for another commit. The time is early enough for a call and for an outbox message. If
     * the first step needs a later wake-up or none, the process is woken once without having work. Requires a node
     * lease, because it takes the schedule's journal fence from the shard's new owner.
     */
    static void registerDuringRecovery(EntityMailbox mailbox, RequestDelivery delivery) {
        if (mailbox.entities().typeContext().protocol().startsProcess(delivery.request())) {
            long wakeupMillis = mailbox.platform().currentTimeMillis() + DeliveryTracker.OUTBOX_WAKEUP_MILLIS;
            mailbox.shard().registerWakeup(mailbox.entityId(), wakeupMillis, failure -> {});
        }
    }

    /** Withdraws the wake-up for the last step of a process that has finished. Requires a node lease. */
    static void withdrawIfFinished(EntityBehavior behavior, ReminderSchedule reminders) {
        ProcessState state = processStateOf(behavior);
        if (state != null && state.isFinished()) {
            reminders.updateWakeup();
        }
    }

    /** Returns whether a recovered entity is a process that was waiting for a call, which it has to repeat. */
    static boolean hasInterruptedCall(EntityBehavior behavior) {
        ProcessState state = processStateOf(behavior);
        return state != null && state.isAwaitingCall();
    }

    /** Returns null for other entities. The instance must be of a type that stores something. */
    private static @Nullable ProcessState processStateOf(EntityBehavior behavior) {
        return behavior.state() instanceof ProcessState state ? state : null;
    }
}
