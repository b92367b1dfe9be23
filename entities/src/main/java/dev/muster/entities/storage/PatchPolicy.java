package dev.muster.entities.storage;

import dev.muster.entities.behavior.ProcessState;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryRecord;
import org.jspecify.annotations.Nullable;

/** Decides which durable states use a {@link PatchLog}: those of processes with many items, each of which writes. */
final class PatchPolicy {
    /** A log costs three full writes and a few round trips, which fewer items would not repay. */
    private static final int MIN_ITEMS = 16;

    private PatchPolicy() {}

    /**
     * Returns whether a state is to be stored with a patch log. The outbox counts too, because a process releases all
     * its children at once after the fan-out.
     */
    static boolean usesLog(@Nullable Object previous, Object next, DeliveryRecord deliveryState, boolean hasLog) {
        if (!(next instanceof ProcessState process) || !(hasLog || allowsPatches(previous) || allowsPatches(next))) {
            return false;
        }
        return process.branchCount() >= MIN_ITEMS
                || deliveryState.entries().stream()
                                .filter(OutgoingMessage.class::isInstance)
                                .count()
                        >= MIN_ITEMS;
    }

    /** Returns whether a write changes the status that listings take from the checkpoint alone. */
    static boolean changesStatus(@Nullable Object previous, Object next) {
        return !(previous instanceof ProcessState before
                && next instanceof ProcessState after
                && before.hasSameStatusAs(after));
    }

    private static boolean allowsPatches(@Nullable Object state) {
        return state instanceof ProcessState process && process.allowsPatches();
    }
}
