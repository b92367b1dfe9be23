package dev.muster.persistence.postgresql;

import dev.muster.persistence.plugin.OutdatedSnapshotException;
import dev.muster.persistence.postgresql.connection.Operation;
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
     */
    private record Page(long deletedTo, boolean isOutdated, List<Entry> entries) {}

    private static final Operation<Range, Page> LOAD_PAGES = (session, batch) -> {
        Deque<Page> pages = new ArrayDeque<>();
        session.query(
                "SELECT * FROM muster.load_events(?, ?, ?, ?, ?)",
                List.of(
                        Columns.bytes(batch, Range::id),
                        Columns.longs(batch, Range::from),
                        Columns.longs(batch, Range::to),
                        Columns.ints(batch, Range::maxEntries),
                        Columns.MAX_RESULT_BYTES),
                row -> {
                    byte[] body = row.getBytes("body");
                    if (body == null) {
                        pages.push(new Page(row.getLong("nr"), row.getBoolean("is_outdated"), new ArrayList<>()));
                        Columns.requestOf(batch, row).succeed(pages.element());
                    } else {
                        pages.element().entries().add(new Entry(row.getLong("nr"), body));
                    }
                });
    };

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
        Range range =
                new Range(RowFormat.encodeId(persistenceId), from, to, (int) Math.min(maxEvents, MAX_PAGE_ENTRIES));
        return context.database()
                .reads()
                .submit(LOAD_PAGES, range)
                .thenComposeAsync(
                        page -> {
                            if (isRecovery && page.isOutdated()) {
                                throw new OutdatedSnapshotException(persistenceId, from, page.deletedTo());
                            }
                            long last = to;
                            for (Entry entry : page.entries()) {
                                last = entry.sequenceNr();
                                consumer.accept(RowFormat.decodeEvent(entry.body())
                                        .deserialize(context.serialization(), persistenceId, last));
                            }
                            return last >= to
                                    ? CompletableFuture.completedFuture(true)
                                    : run(
                                            last + 1,
                                            to,
                                            maxEvents - page.entries().size());
                        },
                        context.executor());
    }
}
