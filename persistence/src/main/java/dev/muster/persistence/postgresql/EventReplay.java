package dev.muster.persistence.postgresql;

import dev.muster.persistence.plugin.OutdatedSnapshotException;
import dev.muster.persistence.postgresql.connection.Operation;
import dev.muster.persistence.postgresql.connection.Request;
import dev.muster.persistence.postgresql.connection.Session;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;

/** Replays the events of one entity page by page. The pages of all replays that are running share a statement. */
final class EventReplay {
    private static final int MAX_PAGE_ENTRIES = 1000;

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Range(byte[] id, long from, long to, int maxEntries) {}

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Entry(long sequenceNr, byte[] body) {}

    /**
     * Consecutive entries of one entity.
     *
     * @param isOutdated whether a snapshot has replaced entries that the range asked for
     * @param end the last number of the range, or the entity's highest if the range was open
     */
    private record Page(long deletedTo, boolean isOutdated, long end, List<Entry> entries) {}

    private static final Operation<Range, Page> LOAD_PAGES = (session, batch) -> session.query(
            "SELECT * FROM muster.load_events(?, ?, ?, ?, ?)",
            toArguments(batch),
            collectPages(batch, row -> Columns.requestOf(batch, row).argument().to()));

    /**
     * A stable function reads the snapshot of its statement, so the highest number matches the entries. The subquery is
     * that of {@code entity_with_id}, which version 1 of the schema lacks.
     */
    static final String SELECT_OPEN_PAGES = """
            SELECT page.*, CASE WHEN body IS NULL THEN (
                SELECT last_nr FROM muster.entity WHERE id >= ids[item] AND id <= ids[item] ORDER BY id DESC LIMIT 1) END
            FROM (SELECT ?::bytea[] AS ids) wanted, muster.load_events(ids, ?, ?, ?, ?) page""";

    private static final Operation<Range, Page> LOAD_OPEN_PAGES = (session, batch) ->
            session.queryByIndex(SELECT_OPEN_PAGES, toArguments(batch), collectPages(batch, row -> row.getLong(5)));

    private final StoreContext context;
    private final String persistenceId;
    private final boolean isRecovery;
    private final Consumer<PersistentRepr> consumer;

    /**
     * Prepares a replay.
     *
     * @param isRecovery whether to fail instead of skipping events that were deleted in favor of a snapshot
     */
    EventReplay(StoreContext context, String persistenceId, boolean isRecovery, Consumer<PersistentRepr> consumer) {
        this.context = context;
        this.persistenceId = persistenceId;
        this.isRecovery = isRecovery;
        this.consumer = consumer;
    }

    /** Passes the events in an inclusive range to the consumer. Completes with true or fails. */
    CompletableFuture<Boolean> run(long from, long to, long maxEvents) {
        if (from > to || maxEvents <= 0) {
            return CompletableFuture.completedFuture(true);
        }
        return load(LOAD_PAGES, from, to, maxEvents)
                .thenComposeAsync(page -> deliverAndContinue(page, from, maxEvents), context.executor());
    }

    /** Passes the events up to the current highest sequence number to the consumer, and completes with that number. */
    CompletableFuture<Long> runToEnd(long from) {
        return load(LOAD_OPEN_PAGES, from, Long.MAX_VALUE, Long.MAX_VALUE)
                .thenComposeAsync(
                        page -> deliverAndContinue(page, from, Long.MAX_VALUE).thenApply(done -> page.end()),
                        context.executor());
    }

    private CompletableFuture<Page> load(Operation<Range, Page> operation, long from, long to, long maxEvents) {
        int maxEntries = (int) Math.min(maxEvents, MAX_PAGE_ENTRIES);
        return context.database()
                .reads()
                .submit(operation, new Range(RowFormat.encodeId(persistenceId), from, to, maxEntries));
    }

    private CompletableFuture<Boolean> deliverAndContinue(Page page, long from, long maxEvents) {
        if (isRecovery && page.isOutdated()) {
            throw new OutdatedSnapshotException(persistenceId, from, page.deletedTo());
        }
        long last = page.end();
        for (Entry entry : page.entries()) {
            last = entry.sequenceNr();
            consumer.accept(
                    RowFormat.decodeEvent(entry.body()).deserialize(context.serialization(), persistenceId, last));
        }
        return last >= page.end()
                ? CompletableFuture.completedFuture(true)
                : run(last + 1, page.end(), maxEvents - page.entries().size());
    }

    private static List<Object> toArguments(List<Request<Range, Page>> batch) {
        return List.of(
                Columns.bytes(batch, Range::id),
                Columns.longs(batch, Range::from),
                Columns.longs(batch, Range::to),
                Columns.ints(batch, Range::maxEntries),
                Columns.MAX_RESULT_BYTES);
    }

    /** Each page starts with a row that has no body. */
    private static Session.RowHandler collectPages(List<Request<Range, Page>> batch, Session.RowMapper<Long> end) {
        Deque<Page> pages = new ArrayDeque<>();
        return row -> {
            byte[] body = row.getBytes("body");
            if (body == null) {
                pages.push(new Page(row.getLong("nr"), row.getBoolean("is_outdated"), end.map(row), new ArrayList<>()));
                Columns.requestOf(batch, row).succeed(pages.element());
            } else {
                pages.element().entries().add(new Entry(row.getLong("nr"), body));
            }
        };
    }
}
