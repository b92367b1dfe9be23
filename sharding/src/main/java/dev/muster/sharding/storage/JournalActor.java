package dev.muster.sharding.storage;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.storage.EntityStorage.Result;
import dev.muster.sharding.storage.RecoveryPlan.Candidate;
import dev.muster.sharding.threads.EntityThreads;
import java.util.List;
import java.util.NoSuchElementException;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.JournalProtocol.DeleteMessagesTo;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotProtocol.DeleteSnapshots;
import org.apache.pekko.persistence.SnapshotProtocol.LoadSnapshotFailed;
import org.apache.pekko.persistence.SnapshotProtocol.LoadSnapshotResult;
import org.apache.pekko.persistence.SnapshotProtocol.SaveSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.Option;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Connects one entity instance to the journal: replays its events into the behavior, then writes new ones. It lives as
 * long as the instance, and its parent is the shard's owner actor. {@link EventRecovery} and {@link EventStorage} make
 * the decisions.
 *
 * <p>It is a classic persistent actor, because only that API can report a failed write before the actor stops (ADR 4).
 */
public final class JournalActor extends AbstractPersistentActor {
    private static final Logger LOG = OneLineLogger.of(JournalActor.class);

    private final EventStorage storage;
    /** Null once recovery has ended. */
    private @Nullable EventRecovery recovery;

    /** The criteria that Pekko passed to {@link #loadSnapshot}, kept for loading the second slot. */
    private SnapshotSelectionCriteria snapshotCriteria = SnapshotSelectionCriteria.latest();

    private boolean isLoadingSecondSlot;

    /** The sequence number of the last snapshot that this actor has tried to save. */
    private long lastSnapshotNr;

    /** The sequence number up to which events may be deleted once that snapshot is saved. */
    private long deletableTo;

    private EventCounter eventCounter;
    private int pendingEntries;
    private boolean isResultReported;
    /** The sequence number at which the entity's generation ends, or 0 if it is not being erased. */
    private long erasureEndNr;
    /** The number of snapshot IDs whose deletion must complete before the erasure is done. */
    private int pendingSnapshotDeletions;

    /** Asks the shard's owner actor to start a journal actor. */
    public record Open(EventStorage storage, EventRecovery recovery) implements NoSerializationVerificationNeeded {}

    /** Writes the events atomically. */
    record Write(List<Envelope> events) implements NoSerializationVerificationNeeded {}

    /**
     * Deletes all events and snapshots. This actor cannot write afterward, because the journal's sequence number has
     * jumped ahead.
     */
    enum Erase implements NoSerializationVerificationNeeded {
        INSTANCE
    }

    /** Stops the actor. */
    enum Close implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    private JournalActor(Open open) {
        this.storage = open.storage();
        this.recovery = open.recovery();
        this.eventCounter = open.recovery().eventCounter();
    }

    /** The actor runs on the entity threads, because replaying calls the user's {@code apply} and upcasts. */
    public static Props props(Open open) {
        return Props.create(JournalActor.class, () -> new JournalActor(open)).withDispatcher(EntityThreads.DISPATCHER);
    }

    @Override
    public String persistenceId() {
        return storage.persistenceId();
    }

    /** Returns the ID under which {@link #deleteSnapshots} deletes. */
    @Override
    public String snapshotterId() {
        return storage.ownSnapshotId();
    }

    /**
     * Loads the snapshot in the first slot. Pekko would stop there, but {@link #aroundReceive} also loads the second
     * slot if the first has no snapshot with the current schema.
     */
    @Override
    public void loadSnapshot(String id, SnapshotSelectionCriteria criteria, long toSequenceNr) {
        snapshotCriteria = criteria;
        super.loadSnapshot(storage.snapshotIdFor(SnapshotSlot.FIRST), criteria, toSequenceNr);
    }

    @Override
    public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
        if (message instanceof LoadSnapshotResult result) {
            Object start = onSnapshotLoaded(result);
            if (start != null) {
                super.aroundReceive(receive, start);
            }
        } else {
            super.aroundReceive(receive, message);
        }
    }

    /**
     * Returns the snapshot result to pass on to Pekko. Returns null if the second slot is still being loaded or this
     * attempt has stopped.
     */
    private @Nullable Object onSnapshotLoaded(LoadSnapshotResult result) {
        EventRecovery current = requireRecovery();
        SelectedSnapshot snapshot = result.snapshot().getOrElse(() -> null);
        try {
            if (isLoadingSecondSlot) {
                current.addCandidate(snapshot);
            } else if (current.onFirstSlotLoaded(snapshot)) {
                isLoadingSecondSlot = true;
                super.loadSnapshot(storage.snapshotIdFor(SnapshotSlot.SECOND), snapshotCriteria, result.toSequenceNr());
                return null;
            }
            if (!current.planAndTryStartReplay()) {
                stopWithoutReport();
                return null;
            }
        } catch (Throwable thrown) { // The user's upcastState may throw anything.
            return new LoadSnapshotFailed(thrown);
        }
        storage.onRecoveryPlanned(current.plan());
        return new LoadSnapshotResult(toSelectedSnapshot(current.plan()), result.toSequenceNr());
    }

    @Override
    public void preStart() {
        if (!storage.attachJournalActor(getSelf())) {
            getContext().stop(getSelf());
        }
    }

    /** Reports a failure if a read or a write is still pending, so that the entity never waits forever. */
    @Override
    public void postStop() {
        if (!isResultReported) {
            reportOnce(
                    Result.FAILED,
                    new IllegalStateException("the journal actor stopped before the operation completed"));
        }
        if (recovery != null) {
            recovery.end();
        }
    }

    @Override
    public Receive createReceiveRecover() {
        return receiveBuilder()
                .match(SnapshotOffer.class, offer -> requireRecovery().restoreSnapshot(offer.snapshot()))
                .match(StoredEvent.class, this::replay)
                .match(StoredDeliveryState.class, this::replay)
                .match(RecoveryCompleted.class, completed -> onRecoveryCompleted())
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Write.class, this::write)
                .match(StoredState.class, this::saveSnapshotIfPresent)
                .match(Erase.class, erase -> erase())
                .match(Close.class, close -> getContext().stop(getSelf()))
                .match(SaveSnapshotSuccess.class, this::deleteDataBeforeSnapshot)
                .match(
                        SaveSnapshotFailure.class,
                        failed -> LOG.warn(
                                "[{}] failed to save a snapshot and continues without it: [{}]",
                                storage.label(),
                                failed.cause().toString()))
                .match(
                        DeleteMessagesSuccess.class,
                        deleted -> deleted.toSequenceNr() == erasureEndNr,
                        deleted -> eraseSnapshots())
                .match(
                        DeleteMessagesFailure.class,
                        failed -> failed.toSequenceNr() == erasureEndNr,
                        failed -> reportOnce(Result.FAILED, failed.cause()))
                .match(
                        DeleteSnapshotsSuccess.class,
                        deleted -> isErasureCriteria(deleted.criteria()),
                        deleted -> onSnapshotsErased())
                .match(
                        DeleteSnapshotsFailure.class,
                        failed -> isErasureCriteria(failed.criteria()),
                        failed -> reportOnce(Result.FAILED, failed.cause()))
                .match(DeleteSnapshotsSuccess.class, deleted -> {})
                .match(DeleteMessagesSuccess.class, deleted -> {})
                .match(
                        DeleteMessagesFailure.class,
                        failed -> LOG.warn(
                                "[{}] failed to delete old events; retrying after a later snapshot: [{}]",
                                storage.label(),
                                failed.cause().toString()))
                .match(
                        DeleteSnapshotsFailure.class,
                        failed -> LOG.debug(
                                "[{}] failed to delete old snapshots: [{}]",
                                storage.label(),
                                failed.cause().toString()))
                .build();
    }

    /** A journal throws {@link NoSuchElementException} if the events to replay have been deleted. */
    @Override
    public void onRecoveryFailure(Throwable cause, Option<Object> event) {
        if (event.isEmpty()
                && cause instanceof NoSuchElementException
                && requireRecovery().retryOrFailOnGap()) {
            stopWithoutReport();
        } else {
            reportOnce(Result.FAILED, cause);
        }
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
        reportOnce(Result.FAILED, cause);
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
        reportOnce(Result.REJECTED, cause);
    }

    private void replay(Envelope event) {
        EventRecovery current = requireRecovery();
        if (current.tryContinueAfter(lastSequenceNr() - 1)) {
            try {
                current.replay(event, lastSequenceNr());
                // Pekko would terminate the process on a LinkageError or a StackOverflowError in apply.
            } catch (Error thrown) {
                throw new IllegalStateException("replaying event " + lastSequenceNr() + " failed: " + thrown, thrown);
            }
            eventCounter = current.eventCounter();
            saveSnapshotIfPresent(current.intermediateSnapshotIfDue());
        } else {
            stopWithoutReport();
        }
    }

    private void onRecoveryCompleted() {
        EventRecovery completed = requireRecovery();
        if (!completed.tryContinueAfter(lastSequenceNr())) {
            stopWithoutReport();
            return;
        }
        recovery = null;
        eventCounter = completed.eventCounter();
        deleteAllSnapshots(completed.obsoleteSnapshotsUpTo());
        boolean isFromCurrentSchema = completed.plan().startsFromCurrentSchema() && !storage.shouldReturnToFirstSlot();
        StoredState due = completed.snapshotIfDue(storage.shouldReturnToFirstSlot() ? 0 : storage.snapshotEvery());
        isResultReported = true;
        storage.onRecovered(completed.sinceSnapshot());
        saveSnapshotIfPresent(due);
        if (isFromCurrentSchema) {
            deleteForeignSnapshots();
        }
    }

    /**
     * Stops without reporting a result, because another actor continues the recovery or the failure has already been
     * reported.
     */
    private void stopWithoutReport() {
        isResultReported = true;
        recovery = null;
        getContext().stop(getSelf());
    }

    private void write(Write write) {
        isResultReported = false;
        pendingEntries = write.events().size();
        persistAll(write.events(), this::onEntryPersisted);
    }

    private void onEntryPersisted(Envelope event) {
        eventCounter.add(lastSequenceNr(), event instanceof StoredEvent);
        pendingEntries--;
        if (pendingEntries == 0) {
            reportOnce(Result.SUCCEEDED, null);
        }
    }

    /**
     * Erases the entity. The events are deleted first, because the journal does that atomically and only for the owner.
     * From then on the entity counts as erased, and any snapshot left behind belongs to an earlier generation. Pekko's
     * {@code deleteMessages} cannot advance the sequence number, so this sends the journal's message directly.
     */
    private void erase() {
        isResultReported = false;
        erasureEndNr = EntityGenerations.generationEnd(lastSequenceNr());
        journal().tell(new DeleteMessagesTo(persistenceId(), erasureEndNr, getSelf()), getSelf());
    }

    private void eraseSnapshots() {
        pendingSnapshotDeletions = storage.snapshotIds().size();
        deleteAllSnapshots(erasureEndNr);
    }

    /** Deletes the snapshots in both slots up to a sequence number. Does nothing for 0. */
    private void deleteAllSnapshots(long toSequenceNr) {
        if (toSequenceNr > 0) {
            storage.snapshotIds()
                    .forEach(id ->
                            snapshotStore().tell(new DeleteSnapshots(id, snapshotsUpTo(toSequenceNr)), getSelf()));
        }
    }

    private void onSnapshotsErased() {
        pendingSnapshotDeletions--;
        if (pendingSnapshotDeletions == 0) {
            reportOnce(Result.SUCCEEDED, null);
        }
    }

    private boolean isErasureCriteria(SnapshotSelectionCriteria criteria) {
        return erasureEndNr > 0 && criteria.equals(snapshotsUpTo(erasureEndNr));
    }

    /**
     * Reports the result of the current operation. Later calls are ignored, because Pekko reports a rejected write once
     * for each event.
     */
    private void reportOnce(Result result, @Nullable Throwable cause) {
        if (!isResultReported) {
            isResultReported = true;
            storage.report(result, cause);
        }
    }

    private void saveSnapshotIfPresent(@Nullable StoredState state) {
        if (state == null) {
            return;
        }
        // Keep the previous snapshot: during recovery, it is not yet known whether it was saved.
        if (recoveryRunning() && lastSnapshotNr > 0) {
            deleteSnapshots(snapshotsUpTo(lastSnapshotNr - 1));
        }
        lastSnapshotNr = lastSequenceNr();
        deletableTo = eventCounter.deletableUpTo();
        if (!recoveryRunning()) {
            storage.returnToFirstSlotIfPossible();
        }
        SnapshotMetadata metadata =
                new SnapshotMetadata(snapshotterId(), lastSnapshotNr, 0).withMetadata(storage.schemaMarker());
        snapshotStore()
                .tell(
                        new SaveSnapshot(
                                metadata,
                                new StoredState(state.state(), eventCounter.addCheckpointsTo(state.deliveryState()))),
                        getSelf());
    }

    private void deleteDataBeforeSnapshot(SaveSnapshotSuccess saved) {
        long sequenceNr = saved.metadata().sequenceNr();
        if (sequenceNr < lastSnapshotNr) {
            return;
        }
        deleteSnapshots(snapshotsUpTo(sequenceNr - 1));
        deleteForeignSnapshots();
        boolean isInFirstSlot = saved.metadata().persistenceId().equals(persistenceId());
        long deleteUpTo = isInFirstSlot ? storage.claimEventDeletion(deletableTo) : 0;
        if (deleteUpTo > 0) {
            deleteMessages(deleteUpTo);
        }
    }

    private void deleteForeignSnapshots() {
        if (storage.claimForeignSnapshotDeletion()) {
            snapshotStore()
                    .tell(new DeleteSnapshots(storage.foreignSnapshotId(), snapshotsUpTo(Long.MAX_VALUE)), getSelf());
        }
    }

    private static Option<SelectedSnapshot> toSelectedSnapshot(RecoveryPlan plan) {
        Candidate start = plan.startSnapshot();
        return start == null || start.state() == null
                ? Option.empty()
                : Option.apply(SelectedSnapshot.create(SnapshotMetadata.apply("", start.sequenceNr()), start.state()));
    }

    private EventRecovery requireRecovery() {
        if (recovery == null) {
            throw new AssertionError(storage.label() + " is not recovering");
        }
        return recovery;
    }

    private static SnapshotSelectionCriteria snapshotsUpTo(long sequenceNr) {
        return SnapshotSelectionCriteria.create(sequenceNr, Long.MAX_VALUE);
    }
}
