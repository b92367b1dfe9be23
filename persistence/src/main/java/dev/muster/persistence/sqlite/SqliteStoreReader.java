package dev.muster.persistence.sqlite;

import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.reading.History;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.BookkeepingEntries;
import dev.muster.persistence.store.SerializedValue;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/** Implements {@link StoreReader} on the reader pool that recoveries use, so it never blocks writers. */
public final class SqliteStoreReader extends StoreReader {
    private static final String SELECT_STATE =
            "SELECT revision, timestamp, serializer_id, serializer_manifest, payload FROM state WHERE persistence_id = ?";

    private static final String ID_RANGE =
            " WHERE persistence_id > ? AND persistence_id < ? ORDER BY persistence_id LIMIT ?";
    private static final String SCAN_STATES =
            "SELECT persistence_id, typeof(payload) = 'null', serializer_id, serializer_manifest FROM state" + ID_RANGE;
    private static final String SCAN_JOURNALS = "SELECT persistence_id,"
            + " (SELECT typeof(payload) = 'null' FROM event WHERE ordinal = last_ordinal), last_sequence_nr FROM entity"
            + ID_RANGE;

    private final Serialization serialization;
    private final OpenJournalFile store;
    private final History history;

    /** Shares the open journal file of an actor system. */
    public SqliteStoreReader(ActorSystem system) {
        this.serialization = SerializationExtension.get(system);
        this.history = CurrentHistory.of(system);
        this.store = OpenJournalFile.open(SqliteSettings.from(system.settings().config()));
    }

    @Override
    protected StateRecord readStateRecord(String persistenceId) {
        return await(store.read(db -> {
            try (ResultSet row = db.query(SELECT_STATE, persistenceId)) {
                return row.next()
                        ? new StateRecord(
                                row.getLong(1),
                                row.getLong(2),
                                SerializedValue.readAndDeserialize(serialization, row, 3))
                        : new StateRecord(0, 0, null);
            }
        }));
    }

    @Override
    protected ScannedRows scanIds(String entityType, IdSource source, Optional<String> after, int maxRows) {
        String prefix = entityType + '|';
        String end = entityType + (char) ('|' + 1);
        String query = source == IdSource.STATES ? SCAN_STATES : SCAN_JOURNALS;
        return await(store.read(db -> {
            List<ScannedRow> scanned = new ArrayList<>();
            try (ResultSet rows = db.query(query, prefix + after.orElse(""), end, maxRows)) {
                while (rows.next()) {
                    String id = rows.getString(1).substring(prefix.length());
                    boolean isDeleted = rows.getBoolean(2);
                    boolean isListed = source == IdSource.STATES
                            ? !isDeleted && !BookkeepingEntries.isErasedState(rows.getInt(3), rows.getString(4))
                            : JournalGenerations.hasStoredData(rows.getLong(3), isDeleted);
                    scanned.add(new ScannedRow(id, isListed ? id : null));
                }
            }
            return new ScannedRows(scanned, scanned.size() < maxRows);
        }));
    }

    @Override
    protected String scanOrder() {
        return "id";
    }

    @Override
    public Optional<SelectedSnapshot> readNewestSnapshot(String persistenceId) {
        return await(store.read(db ->
                SqliteSnapshots.loadNewest(db, serialization, persistenceId, SnapshotSelectionCriteria.latest())));
    }

    @Override
    public long readHighestSequenceNr(String persistenceId) {
        return await(store.read(
                db -> db.queryLong("SELECT last_sequence_nr FROM entity WHERE persistence_id = ?", persistenceId)));
    }

    @Override
    public void replay(
            String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer) {
        Optional<CancellationException> interruption = await(store.read(db -> Optional.ofNullable(store.pagedEvents()
                .read(db, serialization, persistenceId, fromSequenceNr, toSequenceNr, withDeadline(consumer)))));
        if (interruption.isPresent()) {
            throw interruption.get();
        }
    }

    @Override
    public EventOffset offsetAt(Instant time) {
        return history.qualify(await(store.read(
                db -> new EventLogQueries.SqliteOffset(lastOrdinalBefore(db, time.toEpochMilli()), db.storeIdentity())
                        .toEventOffset())));
    }

    /**
     * Finds the last ordinal stored before a time by binary search. Timestamps have no index, but they increase with
     * the ordinal unless the machine's clock was set back.
     */
    private static long lastOrdinalBefore(JournalConnection db, long millis) throws SQLException {
        long low = 0;
        long high = EventLogQueries.highestOrdinal(db);
        while (low < high) {
            long middle = low + (high - low + 1) / 2;
            long storedAt = Math.max(
                    db.queryLong(
                            "SELECT timestamp FROM event WHERE ordinal <= ? ORDER BY ordinal DESC LIMIT 1", middle),
                    db.queryLong(
                            "SELECT timestamp FROM erasure WHERE ordinal <= ? ORDER BY ordinal DESC LIMIT 1", middle));
            if (storedAt < millis) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    @Override
    public EventPage readEvents(String entityType, EventOffset after) {
        return history.readPage(after, /* mayHaveMoved= */ false, start -> readPage(entityType, start));
    }

    private EventPage readPage(String entityType, EventOffset after) {
        Selection selection = new Selection(entityType, Slices.ALL, SliceStripe.ALL, false);
        return await(store.read(db -> {
            long end = EventLogQueries.highestOrdinal(db);
            EventLogQueries.LogPage page = EventLogQueries.readPageAfter(
                    db,
                    payload -> payload.deserialize(serialization),
                    selection,
                    EventLogQueries.resolveOrdinal(db, after));
            EventOffset next = new EventLogQueries.SqliteOffset(page.readTo(), db.storeIdentity()).toEventOffset();
            return new EventPage(page.events(), next, page.readTo() < end);
        }));
    }

    @Override
    public void close() {
        store.close();
    }
}
