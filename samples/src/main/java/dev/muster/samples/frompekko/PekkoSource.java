package dev.muster.samples.frompekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Reads the accounts in the tables of {@code pekko-persistence-jdbc}, and needs only the {@code SELECT} privilege.
 *
 * <p>It runs a local actor system with the existing application's configuration, so that application's serializers and
 * event adapters decode the events. Ids and sequence numbers come from SQL, because Pekko's queries omit an id whose
 * events have all been deleted, and cannot distinguish a missing event from one that an adapter has dropped.
 *
 * <p>Not thread safe.
 */
public final class PekkoSource implements AutoCloseable {
    private static final String PREFIX = PekkoAccount.TYPE.name() + "|";
    private static final String DATABASE_KEY = "pekko-persistence-jdbc.shared-databases.slick.db";
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Connection connection;
    private final ActorSystem system;

    record Snapshot(long sequenceNr, PekkoAccount.Balance balance) {}

    private interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    /**
     * Connects to the source.
     *
     * @param application the existing application's configuration, with the credentials of a read-only role
     */
    public PekkoSource(Config application) throws SQLException {
        Config database = application.getConfig(DATABASE_KEY);
        connection = DriverManager.getConnection(
                database.getString("url"), database.getString("user"), database.getString("password"));
        system = ActorSystem.create(
                "source",
                ConfigFactory.parseString("pekko.actor.provider = local").withFallback(application));
    }

    List<String> ids() throws SQLException {
        return query("""
                SELECT persistence_id FROM event_journal WHERE persistence_id LIKE ?
                UNION SELECT persistence_id FROM snapshot WHERE persistence_id LIKE ? ORDER BY 1""", row -> row.getString(1).substring(PREFIX.length()), PREFIX + "%", PREFIX + "%");
    }

    /** Returns the last sequence number that the account has used, even if that event has been deleted. */
    long lastSequenceNr(String id) throws SQLException {
        return Math.max(
                number("SELECT MAX(sequence_number) FROM event_journal WHERE persistence_id = ?", PREFIX + id),
                number("SELECT MAX(sequence_number) FROM snapshot WHERE persistence_id = ?", PREFIX + id));
    }

    /** Returns the sequence number of the oldest event that has not been deleted, or 0 if there is none. */
    long firstSequenceNr(String id) throws SQLException {
        return number(
                "SELECT MIN(sequence_number) FROM event_journal WHERE persistence_id = ? AND NOT deleted", PREFIX + id);
    }

    /** Returns the events from {@code after + 1} to {@code upTo}, or nothing if any of them is missing. */
    Optional<List<EventEnvelope>> events(String id, long after, long upTo) throws SQLException {
        List<EventEnvelope> events = PersistenceQuery.get(system)
                .getReadJournalFor(CurrentEventsByPersistenceIdQuery.class, "jdbc-read-journal")
                .currentEventsByPersistenceId(PREFIX + id, after + 1, upTo)
                .runWith(Sink.seq(), system)
                .toCompletableFuture()
                .join();
        // Count after the read, so that a deletion by the running application cannot go unnoticed.
        long rows = number("""
                SELECT COUNT(*) FROM event_journal
                WHERE persistence_id = ? AND NOT deleted AND sequence_number > ? AND sequence_number <= ?""", PREFIX + id, after, upTo);
        return rows == upTo - after ? Optional.of(events) : Optional.empty();
    }

    /** Returns the oldest snapshot that includes the event {@code sequenceNr}. */
    Optional<Snapshot> snapshotIncluding(String id, long sequenceNr) throws SQLException {
        return query("""
                SELECT sequence_number, snapshot_payload, snapshot_ser_id, snapshot_ser_manifest FROM snapshot
                WHERE persistence_id = ? AND sequence_number >= ? ORDER BY sequence_number LIMIT 1""", this::toSnapshot, PREFIX + id, sequenceNr).stream().findFirst();
    }

    private Snapshot toSnapshot(ResultSet row) throws SQLException {
        Object state = SerializationExtension.get(system)
                .deserialize(row.getBytes(2), row.getInt(3), row.getString(4))
                .get();
        return new Snapshot(row.getLong(1), (PekkoAccount.Balance) state);
    }

    /** Returns the balance that the existing behavior recovers. */
    long recoverBalance(String id) {
        ActorRef<PekkoAccount.Command> account = Adapter.spawnAnonymous(system, new PekkoAccount(id));
        try {
            return AskPattern.ask(
                            account,
                            PekkoAccount.Get::new,
                            TIMEOUT,
                            Adapter.toTyped(system).scheduler())
                    .toCompletableFuture()
                    .join()
                    .cents();
        } finally {
            system.stop(Adapter.toClassic(account));
        }
    }

    /** Returns the result of an aggregate query, or 0 if it is null. */
    private long number(String sql, Object... parameters) throws SQLException {
        return query(sql, row -> row.getLong(1), parameters).get(0);
    }

    private <T> List<T> query(String sql, RowReader<T> reader, Object... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int index = 0; index < parameters.length; index++) {
                statement.setObject(index + 1, parameters[index]);
            }
            List<T> values = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    values.add(reader.read(rows));
                }
            }
            return values;
        }
    }

    @Override
    public void close() throws SQLException {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
        connection.close();
    }
}
