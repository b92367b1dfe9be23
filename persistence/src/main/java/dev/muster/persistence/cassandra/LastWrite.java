package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.store.BookkeepingEntries;
import java.util.concurrent.CompletableFuture;

/**
 * The most recent atomic write of a persistence id, recognized by the timestamp that its rows share. {@code first} and
 * {@code last} are the sequence numbers of its events, or 0 if it contains only stored replies, messages and reminders.
 */
record LastWrite(long first, long last, long millis) {
    /** Represents the absence of a last write, for a partition without rows. */
    static final LastWrite NONE = new LastWrite(0, 0, 0);

    private static final String SELECT_EVENTS =
            "SELECT sequence_nr, epoch, timestamp, serializer_id, serializer_manifest FROM ${keyspace}.event"
                    + CassandraPartitionStore.WHERE_PARTITION
                    + " AND sequence_nr > ? AND sequence_nr <= ? ORDER BY sequence_nr DESC";

    /** Most writes contain one event, so two rows usually suffice to find the start of the last write. */
    private static final PageSize FIRST_PAGE = new PageSize(2);

    boolean hasEvents() {
        return last > 0;
    }

    /** Reads the last write of a partition whose rows up to its highest number are final. */
    static CompletableFuture<LastWrite> read(
            CassandraEventTable events, String persistenceId, Tail partition, long deletedTo) {
        Object[] values = {persistenceId, partition.partitionNr(), deletedTo, partition.highestSequenceNr()};
        return events.readPage(null, FIRST_PAGE, SELECT_EVENTS, values)
                .thenCompose(page -> scanBack(events, values, partition.head(), page, NONE));
    }

    private static CompletableFuture<LastWrite> scanBack(
            CassandraEventTable events, Object[] values, Head head, AsyncResultSet page, LastWrite known) {
        LastWrite write = known;
        for (Row row : page.currentPage()) {
            long sequenceNr = row.getLong("sequence_nr");
            long millis = row.getLong("timestamp");
            if (head.isVoid(sequenceNr, row.getLong("epoch"))) {
                continue;
            }
            if (write.equals(NONE)) {
                write = new LastWrite(0, 0, millis);
            } else if (write.millis() != millis) {
                return completedFuture(write);
            }
            if (!BookkeepingEntries.isBookkeeping(row.getInt("serializer_id"), row.getString("serializer_manifest"))) {
                write = new LastWrite(sequenceNr, Math.max(sequenceNr, write.last()), millis);
            }
        }
        LastWrite soFar = write;
        PageSize size = PageSize.of(page);
        return page.hasMorePages()
                ? events.readPage(page, size.nextAfter(size.rows(), 0), SELECT_EVENTS, values)
                        .thenCompose(next -> scanBack(events, values, head, next, soFar))
                : completedFuture(write);
    }
}
