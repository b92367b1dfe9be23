package dev.muster.persistence.sqlite;

import dev.muster.membership.store.Journal.Contents;
import dev.muster.persistence.sqlite.EventTable.EventFence;
import dev.muster.persistence.store.CommitNotices;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/** The events of one persistence id in SQLite. Each write checks the fence in the transaction that stores it. */
final class SqliteEntityJournal implements EntityJournal {
    private final OpenJournalFile file;
    private final Serialization serialization;
    private final CommitNotices notices;
    private final String persistenceId;

    /** Written only while holding this object's lock. */
    private volatile EventFence fence = EventFence.NONE;

    private volatile @Nullable ResumableReplay unfinishedReplay;

    SqliteEntityJournal(
            OpenJournalFile file, Serialization serialization, CommitNotices notices, String persistenceId) {
        this.file = file;
        this.serialization = serialization;
        this.notices = notices;
        this.persistenceId = persistenceId;
    }

    @Override
    public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
        return file.write(db -> EventTable.acquireFence(db, persistenceId)).thenApply(this::onFenceAcquired);
    }

    @Override
    public CompletableFuture<Contents> acquireFenceAndLookForSnapshots(String otherSnapshotId) {
        record Found(EventFence fence, boolean hasSnapshots) {}
        return file.write(db -> new Found(
                        EventTable.acquireFence(db, persistenceId),
                        SqliteSnapshots.existUnderEither(db, persistenceId, otherSnapshotId)))
                .thenApply(found -> new Contents(onFenceAcquired(found.fence()), found.hasSnapshots()));
    }

    @Override
    public CompletableFuture<?> replay(
            long fromSequenceNr, long toSequenceNr, long maxEvents, Consumer<PersistentRepr> consumer) {
        EventTable.ReplayRange range =
                new EventTable.ReplayRange(persistenceId, fromSequenceNr, toSequenceNr, maxEvents);
        ResumableReplay unfinished = unfinishedReplay;
        ResumableReplay replay = unfinished == null ? new ResumableReplay(serialization) : unfinished;
        return file.read(db -> replay.read(db, range, consumer)).thenAccept(outcome -> {
            unfinishedReplay = outcome.hasReachedEnd() ? null : replay;
            if (outcome.interruption() != null) {
                throw outcome.interruption();
            }
        });
    }

    @Override
    public CompletableFuture<?> append(List<SerializedEvent> events) {
        unfinishedReplay = null;
        EventFence held = fence;
        return file.write(db -> {
                    EventTable.insert(db, persistenceId, held, events);
                    return new EventFence(
                            held.epoch(), events.get(events.size() - 1).sequenceNr());
                })
                .thenAccept(after -> {
                    onCommitted(after);
                    notices.onCommitted();
                });
    }

    @Override
    public CompletableFuture<?> deleteTo(long sequenceNr) {
        EventFence held = fence;
        return file.read(db -> EventTable.planDeletion(db, persistenceId, sequenceNr))
                .thenCompose(plan -> deleteInBatches(held, sequenceNr, plan));
    }

    private synchronized long onFenceAcquired(EventFence acquired) {
        if (acquired.epoch() > fence.epoch()) {
            fence = acquired;
        }
        return acquired.highestSequenceNr();
    }

    private synchronized void onCommitted(EventFence after) {
        fence = fence.max(after);
    }

    /**
     * Deletes an event and all earlier ones. Each batch has its own transaction, so that other writers can run in
     * between. After its first batch, an erasure continues without the fence.
     */
    private CompletableFuture<Boolean> deleteInBatches(
            EventFence held, long toSequenceNr, EventTable.DeletionPlan plan) {
        record Batch(boolean isErasure, boolean isLast) {}
        return file.write(db -> {
                    if (EventTable.isErasure(db, persistenceId, held, toSequenceNr)) {
                        return new Batch(
                                true, SqliteErasures.beginAndCheckIfDone(db, persistenceId, held, toSequenceNr, plan));
                    }
                    if (toSequenceNr < Long.MAX_VALUE) {
                        EventTable.advanceSequenceNr(db, persistenceId, held, toSequenceNr);
                    }
                    return new Batch(
                            false, EventTable.deleteBatchAndCheckIfDone(db, persistenceId, held.epoch(), plan));
                })
                .thenCompose(batch -> {
                    notices.onCommitted(); // Tombstones and erasures are entries of the log.
                    if (batch.isLast()) {
                        return CompletableFuture.completedFuture(true);
                    }
                    return batch.isErasure()
                            ? new SqliteErasures(file).finish(persistenceId, toSequenceNr)
                            : deleteInBatches(held, toSequenceNr, plan);
                });
    }
}
