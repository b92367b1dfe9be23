package dev.muster.persistence.sqlite;

import dev.muster.persistence.FencedException;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.OutdatedSnapshotException;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;

/**
 * The SQL operations of the journal on the {@code entity} and {@code event} tables: fencing, appending, replaying and
 * deleting events.
 *
 * <p>Every event has an <em>ordinal</em>, its position in the file's global commit order. The events of one entity form
 * a linked list, called its chain: the entity row points to the last event, and each event points to the previous one.
 */
final class EventTable {
    /**
     * A recursive query that follows an entity's events backward through their {@code previous} links. It starts at the
     * event with the ordinal {@code ?3}, or at the last event if there is no such event. It stops at the first whose
     * sequence number is at most {@code ?2}, or at a deletion marker (tombstone).
     */
    private static final String WITH_CHAIN = """
            WITH RECURSIVE chain (ordinal, previous, sequence_nr, is_kept) AS (
                SELECT ordinal, previous, sequence_nr, payload IS NOT NULL FROM event
                WHERE ordinal = coalesce(
                    (SELECT ordinal FROM event WHERE ordinal = ?3 AND payload IS NOT NULL),
                    (SELECT last_ordinal FROM entity WHERE persistence_id = ?1))
                UNION ALL
                SELECT event.ordinal, event.previous, event.sequence_nr, event.payload IS NOT NULL
                FROM chain CROSS JOIN event ON event.ordinal = chain.previous
                WHERE chain.sequence_nr > ?2 AND chain.is_kept)
            """;

    /**
     * A recursive query that follows an entity's events backward through their {@code previous} links, starting at the
     * row with ordinal {@code ?1}. It yields at most {@code ?2} rows and stops above the ordinal {@code ?3}.
     */
    private static final String WITH_OLDER = """
            WITH RECURSIVE older (ordinal, previous) AS (
                SELECT ordinal, previous FROM event WHERE ordinal = ?1
                UNION ALL
                SELECT event.ordinal, event.previous FROM older CROSS JOIN event ON event.ordinal = older.previous
                WHERE older.previous > ?3
                LIMIT ?2)
            """;

    /** How many events one transaction deletes. The limit exists because the transaction blocks all other writers. */
    private static final int DELETE_BATCH_SIZE = 1000;

    /** A fence epoch together with the entity's highest sequence number at that time. */
    record EventFence(long epoch, long highestSequenceNr) {
        static final EventFence NONE = new EventFence(0, 0);

        EventFence max(EventFence other) {
            return new EventFence(Math.max(epoch, other.epoch), Math.max(highestSequenceNr, other.highestSequenceNr));
        }
    }

    /** The events to replay: an inclusive range of sequence numbers, and a limit on their count. */
    record ReplayRange(String persistenceId, long fromSequenceNr, long toSequenceNr, long maxEvents) {}

    /**
     * The rows of the event table, identified by ordinal, that a deletion turns into deletion markers
     * ({@link Tombstones}).
     *
     * @param lastEntry the last row to delete, which may be an event or a stored reply, message or reminder; 0 if there
     *     is none
     * @param lastEvent the last of the deleted rows that is an event, counting earlier deletions; 0 if there is none
     */
    record DeletionPlan(long lastEntry, long lastEvent) {}

    /** An entity's primary key, and the position in the event table (ordinal) and sequence number of its last event. */
    private record ChainTail(long entity, long ordinal, long sequenceNr) {}

    private EventTable() {}

    /** Increments the entity's epoch, so that writers with a lower one are rejected from now on. */
    static EventFence acquireFence(JournalConnection db, String persistenceId) throws SQLException {
        try (ResultSet row = db.query("""
                INSERT INTO entity (persistence_id, slice, epoch) VALUES (?, ?, 1)
                ON CONFLICT (persistence_id) DO UPDATE SET epoch = epoch + 1
                RETURNING epoch, last_sequence_nr""", persistenceId, Slices.of(persistenceId))) {
            row.next();
            return new EventFence(row.getLong(1), row.getLong(2));
        }
    }

    /** Appends events of one entity, after checking that the writer holds its fence. */
    static void insert(JournalConnection db, String persistenceId, EventFence heldFence, List<SerializedEvent> events)
            throws SQLException {
        if (events.size() == 1 && tryAppendOne(db, persistenceId, heldFence, events.get(0))) {
            return;
        }
        ChainTail tail = checkFenceAndLocateLastEvent(db, persistenceId, heldFence);
        for (SerializedEvent event : events) {
            requireHigherSequenceNr(tail, event.event());
            long ordinal = db.nextOrdinal();
            insertRow(db, ordinal, tail, event);
            tail = new ChainTail(tail.entity(), ordinal, event.sequenceNr());
        }
        db.update(
                "UPDATE entity SET last_ordinal = ?, last_sequence_nr = ? WHERE entity = ?",
                tail.ordinal(),
                tail.sequenceNr(),
                tail.entity());
    }

    /**
     * Appends an event without a query, for which the driver allocates more than for the rest of a write. Changes
     * nothing and returns false if the entity has no row, or if one of the checks of {@link #insert} would fail.
     */
    private static boolean tryAppendOne(
            JournalConnection db, String persistenceId, EventFence heldFence, SerializedEvent row) throws SQLException {
        PersistentRepr event = row.event();
        int inserted = db.update(
                """
                INSERT INTO event SELECT ?1, last_ordinal, entity, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11 FROM entity
                WHERE persistence_id = ?12 AND epoch = ?13 AND last_sequence_nr >= ?14 AND last_sequence_nr < ?2""",
                db.peekNextOrdinal(),
                event.sequenceNr(),
                event.timestamp(),
                event.writerUuid(),
                event.manifest(),
                row.payload().serializerId(),
                row.payload().manifest(),
                row.payload().bytes(),
                row.metadata().serializerId(),
                row.metadata().manifest(),
                row.metadata().bytes(),
                persistenceId,
                heldFence.epoch(),
                heldFence.highestSequenceNr());
        if (inserted > 0) {
            db.update(
                    "UPDATE entity SET last_ordinal = ?, last_sequence_nr = ? WHERE persistence_id = ?",
                    db.nextOrdinal(),
                    event.sequenceNr(),
                    persistenceId);
        }
        return inserted > 0;
    }

    /**
     * Returns the position in the event table (ordinal) of the entity's last row whose sequence number is at most
     * {@code toSequenceNr}, or 0 if no such row remains.
     */
    static long findLastOrdinalUpTo(JournalConnection db, String persistenceId, long toSequenceNr) throws SQLException {
        return db.queryLong(
                WITH_CHAIN + "SELECT ordinal FROM chain WHERE sequence_nr <= ?2", persistenceId, toSequenceNr, 0L);
    }

    /**
     * Makes an entity's future events continue after a higher sequence number, by giving its last event that number.
     * The same transaction must delete that event. The event keeps its position in the event log, so a reader that has
     * passed it sees no change. If an entity has never had an event, only an erasure has an effect: it gets a silent
     * tombstone.
     */
    static void advanceSequenceNr(JournalConnection db, String persistenceId, EventFence heldFence, long sequenceNr)
            throws SQLException {
        ChainTail tail = checkFenceAndLocateLastEvent(db, persistenceId, heldFence);
        if (tail.sequenceNr() >= sequenceNr) {
            return;
        }
        long ordinal = tail.ordinal();
        if (tail.sequenceNr() > 0) {
            db.update("UPDATE event SET sequence_nr = ? WHERE ordinal = ?", sequenceNr, ordinal);
        } else if (JournalGenerations.isGenerationEnd(sequenceNr)) {
            ordinal = db.nextOrdinal();
            db.update(
                    "INSERT INTO event (ordinal, previous, entity, sequence_nr, timestamp, writer_uuid, adapter_manifest) VALUES (?, 0, ?, ?, ?, '', ?)",
                    ordinal,
                    tail.entity(),
                    sequenceNr,
                    System.currentTimeMillis(),
                    Tombstones.SILENT);
        } else {
            return;
        }
        db.update(
                "UPDATE entity SET last_ordinal = ?, last_sequence_nr = ? WHERE entity = ?",
                ordinal,
                sequenceNr,
                tail.entity());
    }

    /** Returns whether a deletion up to a sequence number erases the entity, after checking the writer's fence. */
    static boolean isErasure(JournalConnection db, String persistenceId, EventFence heldFence, long toSequenceNr)
            throws SQLException {
        return JournalGenerations.isGenerationEnd(toSequenceNr)
                && checkFenceAndLocateLastEvent(db, persistenceId, heldFence).sequenceNr() < toSequenceNr;
    }

    /** Returns the sequence number of the entity's newest tombstone, or 0. It passes over all undeleted events. */
    static long findDeletedTo(JournalConnection db, String persistenceId) throws SQLException {
        return db.queryLong(WITH_CHAIN + "SELECT sequence_nr FROM chain WHERE NOT is_kept", persistenceId, 0L, 0L);
    }

    /**
     * Finds the rows at which deleting an entity's events up to a sequence number must leave deletion markers. Changes
     * nothing.
     */
    static DeletionPlan planDeletion(JournalConnection db, String persistenceId, long toSequenceNr)
            throws SQLException {
        return planUpTo(db, findLastOrdinalUpTo(db, persistenceId, toSequenceNr));
    }

    /** Returns the plan of the entity's latest deletion, whose tombstones exist. Changes nothing. */
    static DeletionPlan planRemoval(JournalConnection db, String persistenceId) throws SQLException {
        return planUpTo(
                db, db.queryLong(WITH_CHAIN + "SELECT ordinal FROM chain WHERE NOT is_kept", persistenceId, 0L, 0L));
    }

    /** Returns whether the tombstones of a deletion point to rows that it has not removed. */
    static boolean hasRowsToRemove(JournalConnection db, DeletionPlan plan) throws SQLException {
        return db.queryLong(
                        "SELECT count(*) FROM event WHERE ordinal IN (?1, ?2) AND previous NOT IN (0, ?2)",
                        plan.lastEntry(),
                        plan.lastEvent())
                > 0;
    }

    /** Returns whether a later deletion has removed the last row of a plan. */
    static boolean isSuperseded(JournalConnection db, DeletionPlan plan) throws SQLException {
        return plan.lastEntry() > 0
                && db.queryLong("SELECT count(*) FROM event WHERE ordinal = ?", plan.lastEntry()) == 0;
    }

    private static DeletionPlan planUpTo(JournalConnection db, long lastEntry) throws SQLException {
        long lastEvent = db.queryLong(
                """
                WITH RECURSIVE back (ordinal, previous, is_event) AS (
                    SELECT 0, ?1, 0
                    UNION ALL
                    SELECT event.ordinal, event.previous, CASE WHEN payload IS NULL THEN adapter_manifest <> ?2
                        ELSE serializer_id <> ?3 OR serializer_manifest = ?4 END
                    FROM back CROSS JOIN event ON event.ordinal = back.previous WHERE NOT back.is_event)
                SELECT ordinal FROM back WHERE is_event""", lastEntry, Tombstones.SILENT, BookkeepingEntries.SERIALIZER_ID, BookkeepingEntries.EVENT_MANIFEST);
        return new DeletionPlan(lastEntry, lastEvent);
    }

    /**
     * Deletes one batch of an entity's events. The first batch writes the deletion markers (tombstones), so all the
     * events count as deleted from then on. Each marker points to the rows that later batches still have to remove.
     *
     * @return whether the deletion is complete
     */
    static boolean deleteBatchAndCheckIfDone(
            JournalConnection db, String persistenceId, long heldEpoch, DeletionPlan plan) throws SQLException {
        checkFenceAndLocateLastEvent(db, persistenceId, new EventFence(heldEpoch, 0));
        return removeBatchAndCheckIfDone(db, plan);
    }

    /** Like {@link #deleteBatchAndCheckIfDone}, without checking a fence. */
    static boolean removeBatchAndCheckIfDone(JournalConnection db, DeletionPlan plan) throws SQLException {
        if (plan.lastEntry() != plan.lastEvent()) {
            db.update("UPDATE event SET adapter_manifest = ? WHERE ordinal = ?", Tombstones.SILENT, plan.lastEntry());
            boolean isTailRemoved = tombstoneRemoveBatchAndCheckIfDone(db, plan.lastEntry(), plan.lastEvent());
            return tombstoneRemoveBatchAndCheckIfDone(db, plan.lastEvent(), 0) && isTailRemoved;
        }
        return tombstoneRemoveBatchAndCheckIfDone(db, plan.lastEvent(), 0);
    }

    /**
     * Turns a row into a deletion marker (tombstone), and removes one batch of the entity's older rows above
     * {@code floorOrdinal}. Returns true if no such rows are left.
     */
    private static boolean tombstoneRemoveBatchAndCheckIfDone(JournalConnection db, long ordinal, long floorOrdinal)
            throws SQLException {
        long remainingOrdinal = db.queryLong(
                WITH_OLDER + "SELECT previous FROM older ORDER BY ordinal LIMIT 1",
                ordinal,
                DELETE_BATCH_SIZE,
                floorOrdinal);
        db.update(
                WITH_OLDER + "DELETE FROM event WHERE ordinal IN (SELECT ordinal FROM older WHERE ordinal < ?1)",
                ordinal,
                DELETE_BATCH_SIZE,
                floorOrdinal);
        db.update("""
                UPDATE event SET previous = ?2, payload = NULL, serializer_id = NULL, serializer_manifest = NULL,
                    metadata_serializer_id = NULL, metadata_manifest = NULL, metadata = NULL
                WHERE ordinal = ?1""", ordinal, remainingOrdinal);
        return remainingOrdinal <= floorOrdinal;
    }

    /**
     * Passes the events in a range to a consumer, in order.
     *
     * @param startOrdinal a {@linkplain #findWaypoints waypoint} at or after the end of the range, or 0
     * @throws OutdatedSnapshotException if some of them were deleted in favor of a newer snapshot
     */
    static void replay(
            JournalConnection db,
            Serialization serialization,
            ReplayRange range,
            long startOrdinal,
            Consumer<PersistentRepr> consumer)
            throws SQLException {
        requireNewestSnapshot(db, range, startOrdinal);
        replaySkippingDeleted(db, serialization, range, startOrdinal, consumer);
    }

    /** Returns the ordinals of evenly spaced events from a sequence number on, by their sequence numbers. */
    static NavigableMap<Long, Long> findWaypoints(
            JournalConnection db, String persistenceId, long fromSequenceNr, long spacing) throws SQLException {
        NavigableMap<Long, Long> waypoints = new TreeMap<>();
        try (ResultSet rows = db.query(
                WITH_CHAIN + "SELECT sequence_nr, ordinal FROM chain WHERE is_kept AND sequence_nr % ?4 = 0",
                persistenceId,
                fromSequenceNr,
                0L,
                spacing)) {
            while (rows.next()) {
                waypoints.put(rows.getLong(1), rows.getLong(2));
            }
        }
        return waypoints;
    }

    /** Returns whether a row exists and is no tombstone. */
    static boolean isKept(JournalConnection db, long ordinal) throws SQLException {
        return db.queryLong("SELECT count(*) FROM event WHERE ordinal = ? AND payload IS NOT NULL", ordinal) > 0;
    }

    /** Passes the events in a range to a consumer, in order, silently skipping deleted ones. */
    static void replaySkippingDeleted(
            JournalConnection db,
            Serialization serialization,
            ReplayRange range,
            long startOrdinal,
            Consumer<PersistentRepr> consumer)
            throws SQLException {
        try (ResultSet rows = db.query(
                // The LIMIT stops SQLite from optimizing away the inner query's ORDER BY, on which the outer query
                // relies.
                WITH_CHAIN + """
                SELECT event.sequence_nr, writer_uuid, adapter_manifest, timestamp, serializer_id, serializer_manifest, payload,
                    metadata_serializer_id, metadata_manifest, metadata
                FROM (SELECT ordinal FROM chain WHERE is_kept AND sequence_nr BETWEEN ?2 AND ?4 ORDER BY ordinal LIMIT ?5)
                    CROSS JOIN event USING (ordinal)""",
                range.persistenceId(),
                range.fromSequenceNr(),
                startOrdinal,
                range.toSequenceNr(),
                range.maxEvents())) {
            while (rows.next()) {
                consumer.accept(toPersistentRepr(serialization, range.persistenceId(), rows));
            }
        }
    }

    /**
     * Fails if events that the replay needs were deleted in favor of a newer snapshot than the one the entity loaded.
     * It searches for deleted events only if such a snapshot exists, which is rare.
     */
    private static void requireNewestSnapshot(JournalConnection db, ReplayRange range, long startOrdinal)
            throws SQLException {
        long snapshot = db.queryLong(
                "SELECT max(sequence_nr) FROM snapshot WHERE persistence_id = ? AND sequence_nr >= ?",
                range.persistenceId(),
                range.fromSequenceNr());
        if (snapshot > 0) {
            long deletedTo = db.queryLong(
                    WITH_CHAIN + "SELECT sequence_nr FROM chain WHERE NOT is_kept AND sequence_nr BETWEEN ?2 AND ?4",
                    range.persistenceId(),
                    range.fromSequenceNr(),
                    startOrdinal,
                    snapshot);
            if (deletedTo > 0) {
                throw new OutdatedSnapshotException(range.persistenceId(), range.fromSequenceNr(), deletedTo);
            }
        }
    }

    /**
     * Checks that the writer still owns the entity, and returns the position of the entity's last event, creating the
     * entity row if necessary. Fails if events that were acknowledged to the writer are missing. Also fails if the
     * fence epochs differ, which means that another journal has taken over or the file was replaced by an older copy.
     */
    private static ChainTail checkFenceAndLocateLastEvent(
            JournalConnection db, String persistenceId, EventFence heldFence) throws SQLException {
        try (ResultSet stored = db.query(
                "SELECT epoch, entity, last_ordinal, last_sequence_nr FROM entity WHERE persistence_id = ?",
                persistenceId)) {
            boolean exists = stored.next();
            long storedEpoch = exists ? stored.getLong(1) : 0;
            long storedTo = exists ? stored.getLong(4) : 0;
            if (storedTo < heldFence.highestSequenceNr()) {
                throw LostWritesException.ofEvents(persistenceId, storedTo + 1, heldFence.highestSequenceNr());
            }
            if (storedEpoch != heldFence.epoch()) {
                throw new FencedException(persistenceId, heldFence.epoch(), storedEpoch);
            }
            if (exists) {
                return new ChainTail(stored.getLong(2), stored.getLong(3), stored.getLong(4));
            }
        }
        long entity = db.queryLong(
                "INSERT INTO entity (persistence_id, slice, epoch) VALUES (?, ?, 0) RETURNING entity",
                persistenceId,
                Slices.of(persistenceId));
        return new ChainTail(entity, 0, 0);
    }

    private static void requireHigherSequenceNr(ChainTail tail, PersistentRepr event) {
        if (event.sequenceNr() <= tail.sequenceNr()) {
            throw new IllegalStateException("Event " + event.sequenceNr() + " of [" + event.persistenceId()
                    + "] must come after event " + tail.sequenceNr() + ", which is already stored");
        }
    }

    private static void insertRow(JournalConnection db, long ordinal, ChainTail tail, SerializedEvent row)
            throws SQLException {
        PersistentRepr event = row.event();
        db.update(
                "INSERT INTO event VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                ordinal,
                tail.ordinal(),
                tail.entity(),
                event.sequenceNr(),
                event.timestamp(),
                event.writerUuid(),
                event.manifest(),
                row.payload().serializerId(),
                row.payload().manifest(),
                row.payload().bytes(),
                row.metadata().serializerId(),
                row.metadata().manifest(),
                row.metadata().bytes());
    }

    private static PersistentRepr toPersistentRepr(Serialization serialization, String persistenceId, ResultSet row)
            throws SQLException {
        Object payload = Objects.requireNonNull(SerializedValue.readAndDeserialize(serialization, row, 5), "payload");
        Object metadata = SerializedValue.readAndDeserialize(serialization, row, 8);
        PersistentRepr event = PersistentRepr.apply(
                        payload,
                        row.getLong(1),
                        persistenceId,
                        row.getString(3),
                        false,
                        ActorRef.noSender(),
                        row.getString(2))
                .withTimestamp(row.getLong(4));
        return metadata == null ? event : event.withMetadata(metadata);
    }
}
