package dev.muster.sharding.core.storage;

import dev.muster.sharding.core.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.core.delivery.DeliveryRecord;
import dev.muster.sharding.workflow.saga.FanOutState;
import dev.muster.sharding.workflow.saga.SagaProgress;
import dev.muster.sharding.workflow.saga.WorkflowState;
import org.jspecify.annotations.Nullable;

/** Decides which durable states use a {@link PatchLog}: those of workflows with many items, each of which writes. */
final class PatchPolicy {
    /** A log costs three full writes and a few round trips, which fewer items would not repay. */
    private static final int MIN_ITEMS = 16;

    private PatchPolicy() {}

    /**
     * Returns whether a state is to be stored with a patch log. The outbox counts too, because a workflow releases all
     * its children at once after the fan-out.
     *
     * <p>Only a workflow with a flow can start a log, because a flow is stored only when all members can read patches.
     */
    static boolean usesLog(@Nullable Object previous, Object next, DeliveryRecord deliveryState, boolean hasLog) {
        if (!(next instanceof WorkflowState<?> workflow) || !(hasLog || hasFlow(previous) || hasFlow(next))) {
            return false;
        }
        FanOutState fanOut = workflow.activeFanOut();
        return (fanOut != null && fanOut.keys().size() >= MIN_ITEMS)
                || deliveryState.entries().stream()
                                .filter(OutgoingMessage.class::isInstance)
                                .count()
                        >= MIN_ITEMS;
    }

    /** Returns whether a write changes the status that listings take from the checkpoint alone. */
    static boolean changesStatus(@Nullable Object previous, Object next) {
        if (!(previous instanceof WorkflowState<?> first && next instanceof WorkflowState<?> second)) {
            return true;
        }
        SagaProgress before = first.progress();
        SagaProgress after = second.progress();
        return before.phase() != after.phase()
                || before.isStuck() != after.isStuck()
                || !before.step().equals(after.step());
    }

    private static boolean hasFlow(@Nullable Object state) {
        return state instanceof WorkflowState<?> workflow && workflow.flow() != null;
    }
}
