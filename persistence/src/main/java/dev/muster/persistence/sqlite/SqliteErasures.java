package dev.muster.persistence.sqlite;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.sqlite.EventTable.DeletionPlan;
import dev.muster.persistence.sqlite.EventTable.EventFence;
import dev.muster.persistence.store.Erasures;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The erasures in the SQLite file. The first transaction of an erasure writes the tombstones, deletes the snapshots and
 * the first batch of entries, and adds a row to the {@link ErasureTable}. That finishes most erasures.
 *
 * <p>Further entries are removed one batch per transaction, so that other writers run in between. This needs no fence:
 * it touches only rows behind the entity's newest tombstone, which no writer can bring back.
 */
final class SqliteErasures implements Erasures {
    private static final int MAX_SCANNED_ENTITIES = 5000;

    /** Bounds the entities of one step of a sweep whose chains are followed. */
    private static final int MAX_EXAMINED_ENTITIES = 100;

    private final OpenJournalFile file;

    /** An entity with leftovers. Its snapshots below {@code erasedTo} are of no use, because later entries are gone. */
    private record Leftover(String persistenceId, long erasedTo) {}

    private record Scan(List<Leftover> leftovers, Optional<String> next) {}

    SqliteErasures(OpenJournalFile file) {
        this.file = file;
    }

    /**
     * Runs the first transaction of an erasure, for a caller that has checked that the generation's end lies above the
     * highest sequence number. Returns whether that has finished the erasure.
     */
    static boolean beginAndCheckIfDone(
            JournalConnection db, String persistenceId, EventFence held, long endSequenceNr, DeletionPlan plan)
            throws SQLException {
        SqliteSnapshots.deleteBelow(db, persistenceId, endSequenceNr);
        EventTable.advanceSequenceNr(db, persistenceId, held, endSequenceNr);
        // A write may have committed since the plan was made.
        boolean isPlanCurrent = EventTable.findLastOrdinalUpTo(db, persistenceId, endSequenceNr) == plan.lastEntry();
        boolean isDone = EventTable.removeBatchAndCheckIfDone(
                db, isPlanCurrent ? plan : EventTable.planDeletion(db, persistenceId, endSequenceNr));
        ErasureTable.insert(db, persistenceId, endSequenceNr, isDone);
        return isDone;
    }

    @Override
    public CompletableFuture<List<Unfinished>> listUnfinished(int limit) {
        return file.read(db -> ErasureTable.listUnfinished(db, limit));
    }

    @Override
    public CompletableFuture<?> finish(Unfinished erasure) {
        return finish(erasure.persistenceId(), erasure.endSequenceNr());
    }

    CompletableFuture<Boolean> finish(String persistenceId, long endSequenceNr) {
        return removeDeletedEntries(persistenceId)
                .thenCompose(removed -> file.write(db -> {
                    ErasureTable.markFinished(db, persistenceId, endSequenceNr);
                    return true;
                }));
    }

    @Override
    public CompletableFuture<SweepStep> sweep(Optional<String> after) {
        return file.read(db -> scan(db, after.map(Long::parseLong).orElse(0L))).thenCompose(scan -> {
            CompletableFuture<?> cleaned = completedFuture(true);
            for (Leftover leftover : scan.leftovers()) {
                cleaned = cleaned.thenCompose(previous -> remove(leftover));
            }
            return cleaned.thenApply(all -> new SweepStep(scan.leftovers().size(), scan.next()));
        });
    }

    private CompletableFuture<Boolean> remove(Leftover leftover) {
        return file.write(db -> {
                    SqliteSnapshots.deleteOfEntityBelow(db, leftover.persistenceId(), leftover.erasedTo());
                    return true;
                })
                .thenCompose(deleted -> removeDeletedEntries(leftover.persistenceId()));
    }

    /** Completes the entity's latest deletion, which covers all earlier ones. Completes with true or fails. */
    private CompletableFuture<Boolean> removeDeletedEntries(String persistenceId) {
        return file.read(db -> EventTable.planRemoval(db, persistenceId))
                .thenCompose(plan -> removeInBatches(persistenceId, plan));
    }

    private CompletableFuture<Boolean> removeInBatches(String persistenceId, DeletionPlan plan) {
        enum Progress {
            DONE,
            UNFINISHED,
            /** A newer deletion has removed the plan's tombstone, and may be interrupted before the older rows. */
            SUPERSEDED
        }
        return file.write(db -> {
                    if (EventTable.isSuperseded(db, plan)) {
                        return Progress.SUPERSEDED;
                    }
                    return EventTable.removeBatchAndCheckIfDone(db, plan) ? Progress.DONE : Progress.UNFINISHED;
                })
                .thenCompose(progress -> switch (progress) {
                    case DONE -> completedFuture(true);
                    case UNFINISHED -> removeInBatches(persistenceId, plan);
                    case SUPERSEDED -> removeDeletedEntries(persistenceId);
                });
    }

    /** Looks for leftovers of the entities that follow a key. Only one that has reached a generation's end has any. */
    private static Scan scan(JournalConnection db, long afterKey) throws SQLException {
        List<String> candidates = new ArrayList<>();
        long lastKey = afterKey;
        int scanned = 0;
        try (ResultSet rows = db.query(
                "SELECT entity, persistence_id, last_sequence_nr FROM entity WHERE entity > ? ORDER BY entity LIMIT ?",
                afterKey,
                MAX_SCANNED_ENTITIES)) {
            while (candidates.size() < MAX_EXAMINED_ENTITIES && rows.next()) {
                scanned++;
                lastKey = rows.getLong(1);
                if (rows.getLong(3) >= JournalGenerations.SPAN) {
                    candidates.add(rows.getString(2));
                }
            }
        }
        List<Leftover> leftovers = new ArrayList<>();
        for (String persistenceId : candidates) {
            long deletedTo = EventTable.findDeletedTo(db, persistenceId);
            long erasedTo = deletedTo - deletedTo % JournalGenerations.SPAN;
            if (erasedTo > 0
                    && (SqliteSnapshots.existOfEntityBelow(db, persistenceId, erasedTo)
                            || EventTable.hasRowsToRemove(db, EventTable.planRemoval(db, persistenceId)))) {
                leftovers.add(new Leftover(persistenceId, erasedTo));
            }
        }
        boolean isEnd = scanned < MAX_SCANNED_ENTITIES && candidates.size() < MAX_EXAMINED_ENTITIES;
        return new Scan(leftovers, isEnd ? Optional.empty() : Optional.of(Long.toString(lastKey)));
    }
}
