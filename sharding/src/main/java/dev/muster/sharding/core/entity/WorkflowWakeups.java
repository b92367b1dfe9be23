package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.WireNames;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.workflow.saga.WorkflowState;
import org.jspecify.annotations.Nullable;

/**
 * Updates the wake-up schedule at the start and the end of a workflow, where the need for a wake-up is known in
 * advance. Both updates only save time: every write still waits until the schedule covers it (see
 * {@link ReminderSchedule}).
 */
final class WorkflowWakeups {
    private static final String START_REQUEST = "Workflow.Start";

    private WorkflowWakeups() {}

    /**
     * Registers a wake-up while a workflow is being recovered for its start request, so that the first write finds it
     * stored and does not wait for another commit. The time is early enough for a call and for an outbox message. If
     * the first step needs a later wake-up or none, the workflow is woken once without having work. A node without a
     * lease registers nothing, because it would take the schedule's journal fence from the shard's new owner.
     */
    static void registerDuringRecovery(EntityInstance instance, RequestDelivery delivery) {
        if (instance.hasLease() && workflowStateOf(instance) != null && isStart(delivery.request())) {
            Activation activation = instance.activation();
            activation.ensureWakeup(activation.platform().currentTimeMillis() + DeliveryTracker.OUTBOX_WAKEUP_MILLIS);
        }
    }

    /** Withdraws the wake-up for the last step of a workflow that has finished. Requires a node lease. */
    static void withdrawIfFinished(EntityInstance instance, ReminderSchedule reminders) {
        WorkflowState<?> state = workflowStateOf(instance);
        if (state != null && state.progress().isFinished()) {
            reminders.updateWakeup();
        }
    }

    /** Returns whether a recovered entity is a workflow that was waiting for a call, which it has to repeat. */
    static boolean hasInterruptedCall(EntityInstance instance) {
        WorkflowState<?> state = workflowStateOf(instance);
        return state != null && state.isAwaitingCall();
    }

    /** Returns null for other entities. The instance must be of a type that stores something. */
    private static @Nullable WorkflowState<?> workflowStateOf(EntityInstance instance) {
        return instance.behavior().state() instanceof WorkflowState<?> state ? state : null;
    }

    private static boolean isStart(Object request) {
        return START_REQUEST.equals(
                request instanceof EncodedValue encoded ? encoded.name() : WireNames.nameOf(request.getClass()));
    }
}
