package dev.muster.persistence.sqlite;

import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.Encoded;
import dev.muster.persistence.plugin.Stripe;
import dev.muster.persistence.reading.StoreReader;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/** Reads the journal's file through the connections that recoveries use, so writers do not wait for it. */
public final class SqliteStoreReader extends StoreReader {
    private static final String STATE =
            "SELECT revision, timestamp, serializer_id, serializer_manifest, payload FROM state WHERE persistence_id = ?";

    private static final String STATE_IDS = "SELECT persistence_id FROM state"
            + " WHERE persistence_id > ? AND persistence_id < ? ORDER BY persistence_id LIMIT ?";
    private static final int PAGE_IDS = 1000;

    private final Serialization serialization;
    private final SqliteStore store;

    /** Joins those that have the file of an actor system open. */
    public SqliteStoreReader(ActorSystem system) {
        this.serialization = SerializationExtension.get(system);
        this.store = SqliteStore.open(SqliteSettings.from(system.settings().config()));
    }

    @Override
    public Optional<State> state(String persistenceId) {
        return await(store.read(statements -> state(statements, persistenceId)));
    }

    private Optional<State> state(Statements statements, String persistenceId) throws SQLException {
        try (ResultSet row = statements.query(STATE, persistenceId)) {
            Object value = row.next() ? Encoded.read(serialization, row, 3) : null;
            return value == null
                    ? Optional.empty()
                    : Optional.of(new State(row.getLong(1), Instant.ofEpochMilli(row.getLong(2)), value));
        }
    }

    @Override
    public StateIds stateIds(String entityType, Optional<String> after) {
        String from = after.orElse(entityType + '|');
        String to = entityType + (char) ('|' + 1);
        return await(store.read(statements -> {
            List<String> ids = new ArrayList<>();
            try (ResultSet rows = statements.query(STATE_IDS, from, to, PAGE_IDS)) {
                while (rows.next()) {
                    ids.add(rows.getString(1));
                }
            }
            return new StateIds(ids, ids.size() < PAGE_IDS ? Optional.empty() : Optional.of(ids.get(PAGE_IDS - 1)));
        }));
    }

    @Override
    public Optional<SelectedSnapshot> snapshot(String persistenceId) {
        return await(store.read(statements -> SqliteSnapshotStore.load(
                statements, serialization, persistenceId, SnapshotSelectionCriteria.latest())));
    }

    @Override
    public long highest(String persistenceId) {
        return await(store.read(statements ->
                statements.number("SELECT last_sequence_nr FROM entity WHERE persistence_id = ?", persistenceId)));
    }

    @Override
    public void replay(String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> into) {
        EventTable.Range range = new EventTable.Range(persistenceId, fromSequenceNr, toSequenceNr, Long.MAX_VALUE);
        await(store.read(statements -> {
            EventTable.feed(statements, serialization, range, inTime(into));
            return true;
        }));
    }

    @Override
    public EventOffset offsetAt(Instant time) {
        return await(store.read(statements ->
                new LogTable.Position(lastBefore(statements, time.toEpochMilli()), statements.identity()).offset()));
    }

    /** Times have no index, but grow with the numbers of the log, unless the clock of the machine was set back. */
    private static long lastBefore(Statements statements, long millis) throws SQLException {
        long low = 0;
        long high = LogTable.highest(statements);
        while (low < high) {
            long middle = low + (high - low + 1) / 2;
            long storedAt = statements.number(
                    "SELECT timestamp FROM event WHERE ordinal <= ? ORDER BY ordinal DESC LIMIT 1", middle);
            if (storedAt < millis) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    @Override
    public Page events(String entityType, EventOffset after) {
        LogTable.Choice choice = new LogTable.Choice(entityType + "|", Slices.ALL, Stripe.ALL);
        return await(store.read(statements -> {
            long end = LogTable.highest(statements);
            LogTable.Page page =
                    LogTable.after(statements, serialization, choice, LogTable.positionOf(statements, after));
            EventOffset next = new LogTable.Position(page.readTo(), statements.identity()).offset();
            return new Page(page.events(), next, page.readTo() < end);
        }));
    }

    @Override
    public void close() {
        store.close();
    }
}
