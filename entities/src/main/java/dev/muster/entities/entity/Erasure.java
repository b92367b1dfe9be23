package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.ProcessState;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.storage.EntityStorage;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The commit of a turn that erases its entity. Before the write, it finds out whether a consumer still needs the events,
 * and has the wake-up schedule cover whatever remains. The entity counts as writing meanwhile. Not thread safe.
 */
final class Erasure {
    private final Turn turn;
    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final DeliveryRecord tombstone;
    private boolean keepsEvents;
    private boolean hasSentWrite;

    /** The tracker must hold the changes of the turn as pending. */
    Erasure(Turn turn) {
        this.turn = turn;
        this.instance = turn.instance();
        this.mailbox = instance.mailbox();
        DeliveryTracker tracker = instance.trackerIfPresent();
        long keyedRunMillis =
                instance.behavior().state() instanceof ProcessState process ? process.keyedRunMillis() : 0;
        this.tombstone = tracker == null ? DeliveryRecord.EMPTY : tracker.tombstoneAfterPendingWrite(keyedRunMillis);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The check never fails.
    void start() {
        CompletableFuture<Boolean> isHeld = mailbox.deletionHold().holdsErasedEvents(mailbox.entityId());
        if (isHeld.isDone()) {
            registerWakeup(isHeld.join());
        } else {
            isHeld.thenAccept(answer -> mailbox.tell(continueWithLease(answer)));
        }
    }

    private EntityStorage.Continuation continueWithLease(boolean isHeld) {
        return new EntityStorage.Continuation(instance.storage(), () -> {
            if (mailbox.hasLease()) {
                registerWakeup(isHeld);
            } else {
                mailbox.tellAfter(FeatureInput.NO_LEASE_DELAY, continueWithLease(isHeld));
            }
        });
    }

    private void registerWakeup(boolean isHeld) {
        keepsEvents = isHeld;
        if (tombstone.isEmpty() && !keepsEvents && instance.storage().isPlain()) {
            begin();
        } else {
            long soonMillis = mailbox.platform().currentTimeMillis() + DeliveryTracker.OUTBOX_WAKEUP_MILLIS;
            instance.wakeup().startWrite(soonMillis, this::begin);
        }
    }

    /** Repeats the step that has failed; see {@link KeptWrite}. */
    void retry() {
        switch (mailbox.lifecycle().phase()) {
            case MARKING -> mark();
            case ERASING -> write();
            default -> registerWakeup(keepsEvents);
        }
    }

    private void mark() {
        mailbox.shard().tellOwner(new RememberedEntitiesActor.Mark(mailbox));
    }

    private void begin() {
        boolean isRemembered = mailbox.shard().isRemembered();
        if (isRemembered) {
            mark();
        } else {
            write();
        }
        mailbox.lifecycle().onErasureStarted(isRemembered);
        BehaviorOutput erase = Objects.requireNonNull(turn.effect());
        instance.featureFor(erase).perform(erase, turn);
    }

    void write() {
        hasSentWrite = true;
        instance.storage().erase(tombstone, keepsEvents);
    }

    boolean hasSentWrite() {
        return hasSentWrite;
    }

    /** Leaves the shard only what it needs for the tombstone, after the erasure has committed. */
    void complete() {
        DeliveryTracker remains = instance.newTracker();
        remains.restore(tombstone);
        instance.updateArchiveAfterErasure(remains.replies());
        instance.discardArchive(tombstone.isEmpty());
        if (!keepsEvents) {
            mailbox.deletionHold().onEventsDeleted(mailbox.entityId());
        }
        long nowMillis = mailbox.platform().currentTimeMillis();
        long wakeupMillis = remains.outbox() != null
                ? nowMillis
                : keepsEvents || remains.inbox() != null
                        ? nowMillis + DeliveryTracker.OUTBOX_WAKEUP_MILLIS
                        : tombstone.isEmpty() ? WakeupSchedule.NEVER : Tombstone.expiryMillis(remains, mailbox);
        mailbox.shard().rescheduleWakeup(mailbox.entityId(), wakeupMillis);
    }

    /** Returns whether messages remain, whose attempts the next instance continues. */
    boolean leavesMessages() {
        return tombstone.entries().stream().anyMatch(DeliveryEntry.OutgoingMessage.class::isInstance);
    }
}
