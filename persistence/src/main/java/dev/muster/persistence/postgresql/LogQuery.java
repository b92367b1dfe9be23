package dev.muster.persistence.postgresql;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.postgresql.connection.SqlErrors;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads the event log of one entity type, or of some of its slices, page by page. */
record LogQuery(StoreContext context, String entityType, Slices slices, SliceStripe stripe) {
    private static final int MAX_PAGE_EVENTS = 500;

    /**
     * The events up to the place {@code end}.
     *
     * @param next the same place as an offset
     */
    record Page<E>(List<E> events, LogOffset end, EventOffset next) {}

    CompletableFuture<Page<EntityEvent<Object>>> readPageAfter(EventOffset after) {
        return context.database()
                .reads()
                .run(session -> query(session, after))
                .thenCompose(page -> page)
                .thenApplyAsync(
                        page -> new Page<>(
                                page.events().stream().map(this::deserialize).toList(), page.end(), page.next()),
                        context.executor());
    }

    /** Returns the rejection of an offset as a failed future, because it is no failure of the connection. */
    private CompletableFuture<Page<EntityEvent<byte[]>>> query(Session session, EventOffset after) throws SQLException {
        try {
            return CompletableFuture.completedFuture(query(session, LogOffset.parse(after, session.storeRow())));
        } catch (IllegalArgumentException invalid) {
            return CompletableFuture.failedFuture(invalid);
        } catch (SQLException failed) {
            if (SqlErrors.UNKNOWN_OFFSET.equals(failed.getSQLState())) {
                return CompletableFuture.failedFuture(LogOffset.aheadOfStore(after));
            }
            throw failed;
        }
    }

    private Page<EntityEvent<byte[]>> query(Session session, LogOffset after) throws SQLException {
        List<EntityEvent<byte[]>> events = new ArrayList<>();
        List<LogOffset> places = session.list(
                "SELECT * FROM muster.read_log(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                List.of(
                        RowFormat.encodeId(entityType),
                        after.position(),
                        after.mark(),
                        after.key(),
                        after.sequenceNr(),
                        slices.first(),
                        slices.last(),
                        stripe.count(),
                        stripe.index(),
                        MAX_PAGE_EVENTS,
                        Columns.MAX_RESULT_BYTES),
                row -> {
                    byte[] id = row.getBytes("id");
                    if (id == null) {
                        return LogOffset.afterRow(row.getLong("log_position"), row.getLong("mark"));
                    }
                    LogOffset place = new LogOffset(
                            row.getLong("log_position"), row.getLong("key"), row.getLong("nr"), row.getLong("mark"));
                    events.add(new EntityEvent<>(
                            new String(id, StandardCharsets.UTF_8),
                            place.sequenceNr(),
                            Instant.ofEpochMilli(row.getLong("stored_millis")),
                            place.toEventOffset(session.storeRow()),
                            row.getBytes("body")));
                    return place;
                });
        LogOffset end =
                places.isEmpty() ? LogOffset.afterRow(after.position(), after.mark()) : places.get(places.size() - 1);
        return new Page<>(events, end, end.toEventOffset(session.storeRow()));
    }

    private EntityEvent<Object> deserialize(EntityEvent<byte[]> stored) {
        if (stored.isGap()) {
            return stored.map(body -> body);
        }
        RowFormat.EventBody body = RowFormat.decodeEvent(stored.event());
        return new EntityEvent<>(
                stored.persistenceId(),
                stored.sequenceNr(),
                Instant.ofEpochMilli(body.timestampMillis()),
                stored.offset(),
                body.payload().deserialize(context.serialization()));
    }
}
