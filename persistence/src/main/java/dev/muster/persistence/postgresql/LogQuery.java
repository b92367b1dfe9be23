package dev.muster.persistence.postgresql;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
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

    /** A page ends once its payloads reach this size. Each of a consumer's 16 shares holds pages of its own. */
    private static final long MAX_PAGE_BYTES = 512 << 10;

    /**
     * The events up to the place {@code end}.
     *
     * @param next the same place as an offset
     */
    record Page<E>(List<E> events, LogOffset end, EventOffset next) {}

    private record Read(LogQuery query, EventOffset after) {}

    /** Fails only the request if its offset is invalid, because that is no failure of the connection. */
    private static final Operation<Read, Page<EntityEvent<byte[]>>> READ_PAGE = new Operation<>() {
        @Override
        public void execute(Session session, List<Request<Read, Page<EntityEvent<byte[]>>>> batch) throws SQLException {
            Request<Read, Page<EntityEvent<byte[]>>> request = batch.get(0);
            EventOffset after = request.argument().after();
            try {
                request.succeed(request.argument().query().query(session, LogOffset.parse(after, session.storeRow())));
            } catch (IllegalArgumentException invalid) {
                request.fail(invalid);
            } catch (SQLException failed) {
                if (!SqlErrors.UNKNOWN_OFFSET.equals(failed.getSQLState())) {
                    throw failed;
                }
                request.fail(LogOffset.aheadOfStore(after));
            }
        }

        @Override
        public int maxBatchSize() {
            return 1;
        }
    };

    CompletableFuture<Page<EntityEvent<Object>>> readPageAfter(EventOffset after) {
        return context.database()
                .reads()
                .submit(READ_PAGE, new Read(this, after))
                .thenApplyAsync(
                        page -> new Page<>(
                                page.events().stream().map(this::deserialize).toList(), page.end(), page.next()),
                        context.executor());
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
                        MAX_PAGE_BYTES),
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
