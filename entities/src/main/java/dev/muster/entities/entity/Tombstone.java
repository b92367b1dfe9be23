package dev.muster.entities.entity;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entities.storage.EntityStorage;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Removes what an erasure has left, in the instances that follow it. The entity's wake-ups drive this, and no handler runs.
 *
 * <pre>
 * what remains          goes when
 * an outbox message     its receiver has answered
 * an inbox entry        its sender confirms that it has the reply
 * the marks of keys     they have expired
 * the erased events     no held consumer needs them
 * </pre>
 *
 * <p>The first three are the <em>tombstone</em>. A new entity with the same id takes them over with its first write.
 */
final class Tombstone {
    /** A sender that has not confirmed at the first query is waiting for something. */
    private static final long REQUERY_MILLIS = Duration.ofMinutes(1).toMillis();

    private Tombstone() {}

    /** Returns whether a wake-up has something to send, query or delete now. */
    static boolean hasDueWork(EntityInstance instance) {
        DeliveryState state = stateOf(instance);
        return instance.storage().hasErasedEvents()
                || (state != null
                        && instance.storage().hasTombstone()
                        && (state.hasMessages() || !state.isNeededAsTombstone()));
    }

    /** Returns when that work has to be tried again, or {@link WakeupSchedule#NEVER}. */
    static long nextWakeupMillis(EntityInstance instance) {
        long nowMillis = instance.mailbox().platform().currentTimeMillis();
        if (instance.storage().hasErasedEvents()) {
            return nowMillis + DeliveryTracker.OUTBOX_WAKEUP_MILLIS;
        } else if (!instance.storage().hasTombstone()) {
            return WakeupSchedule.NEVER;
        }
        return hasDueWork(instance)
                ? nowMillis + REQUERY_MILLIS
                : expiryMillis(instance.getOrCreateTracker(), instance.mailbox());
    }

    /** The marks expire by a clock that does not jump, and a wake-up is due by the wall clock. */
    static long expiryMillis(DeliveryTracker tracker, EntityMailbox mailbox) {
        long remainingMillis = Objects.requireNonNull(tracker.state()).keysExpireAtMillis()
                - mailbox.platform().earliestMillis();
        return mailbox.platform().currentTimeMillis()
                + Math.max(0, remainingMillis)
                + DeliveryTracker.OUTBOX_WAKEUP_MILLIS;
    }

    /** Continues the removal at a wake-up. */
    @SuppressWarnings("FutureReturnValueIgnored") // The check never fails.
    static void onWakeup(EntityInstance instance) {
        EntityMailbox mailbox = instance.mailbox();
        if (instance.storage().hasErasedEvents()) {
            mailbox.deletionHold().holdsErasedEvents(mailbox.entityId()).thenAccept(isHeld -> {
                if (!isHeld) {
                    mailbox.tell((FeatureInput) current -> deleteEvents(instance));
                }
            });
        } else {
            tidy(instance);
        }
    }

    private static void deleteEvents(EntityInstance instance) {
        if (!instance.isClosed()
                && instance.storage().hasErasedEvents()
                && instance.mailbox().hasLease()) {
            new Upkeep(instance, true).perform(instance.behavior().storeDeliveryState());
        }
    }

    /** Stores what has gone from a tombstone, and removes one that is no longer needed. Returns whether it writes. */
    static boolean tidy(EntityInstance instance) {
        EntityStorage storage = instance.storage();
        DeliveryState state = stateOf(instance);
        EntityMailbox mailbox = instance.mailbox();
        if (state == null
                || !storage.isErased()
                || !mailbox.hasLease()
                || !(mailbox.isActive() || mailbox.isDormant())) {
            return false;
        }
        boolean hasChanged = instance.getOrCreateTracker().hasUnstoredProgress();
        if (storage.hasTombstone()
                ? hasChanged || !state.isNeededAsTombstone()
                : hasChanged && storage.hasErasedEvents()) {
            new Upkeep(instance, false).perform(instance.behavior().storeDeliveryState());
        }
        return mailbox.isWriting();
    }

    /** Returns whether a turn's write is encoded by {@link #encode}. */
    static boolean encodes(Turn turn) {
        return turn instanceof Upkeep
                || (turn.keepsTombstone() && turn.instance().isErased());
    }

    /** Returns the write for the tracker's pending changes. */
    static EntityStorage.EncodedWrite encode(Turn turn) {
        EntityInstance instance = turn.instance();
        DeliveryTracker tracker = instance.getOrCreateTracker();
        DeliveryRecord remains =
                instance.isErased() ? tracker.tombstoneAfterPendingWrite(0) : tracker.snapshotAfterPendingWrite();
        turn.whenStored(() -> onStored(instance, remains));
        return turn instanceof Upkeep upkeep && upkeep.deletesEvents
                ? instance.storage().finishErasure(remains)
                : instance.storage().updateTombstone(remains);
    }

    private static void onStored(EntityInstance instance, DeliveryRecord remains) {
        EntityMailbox mailbox = instance.mailbox();
        DeliveryState state = stateOf(instance);
        if (instance.isErased() && state != null) {
            state.onTombstoneStored(remains);
            if (remains.isEmpty()) {
                instance.discardArchive(true);
            }
        }
        if (!instance.storage().hasErasedEvents()) {
            mailbox.deletionHold().onEventsDeleted(mailbox.entityId());
        }
        if (mailbox.hasLease()) {
            instance.wakeup().update();
        }
        if (mailbox.isDormant() && !hasDueWork(instance)) {
            mailbox.tell(Input.Control.CHECK_DORMANCY);
        }
    }

    private static @Nullable DeliveryState stateOf(EntityInstance instance) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        return tracker == null ? null : tracker.state();
    }

    /** A write that only removes something, and therefore leaves an erased entity dormant. */
    private static final class Upkeep extends Turn {
        private final boolean deletesEvents;

        Upkeep(EntityInstance instance, boolean deletesEvents) {
            super(instance, null);
            this.deletesEvents = deletesEvents;
        }

        @Override
        boolean needsRevival() {
            return false;
        }
    }
}
