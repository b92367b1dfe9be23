package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.BoundStatement;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Marks the events after which a read should stop, about once per MiB. Cassandra limits a page only by its rows, and
 * small events do not show that large ones follow.
 *
 * <p>A break is an empty row with the negated sequence number. An event gets one
 * with a probability that is proportional to its size, so a writer need not know what its predecessors have stored.
 */
final class PageBreaks {
    /** The start of a statement that inserts an empty row. */
    static final String INSERT_ROW = "INSERT INTO ${keyspace}.event (persistence_id, ${partition}, sequence_nr, epoch)";

    private static final int MEAN_DISTANCE_BYTES = 1 << 20;

    /** A range of this many events is read without looking for breaks, which saves a request. */
    private static final int MAX_UNCHECKED_EVENTS = 4;

    private static final String SELECT =
            "SELECT sequence_nr FROM ${keyspace}.event WHERE persistence_id = ? AND ${partition} = ? AND sequence_nr > ? AND sequence_nr <= ?";

    private PageBreaks() {}

    static CompletableFuture<BoundStatement> bindInsert(
            CassandraEventTable events, CassandraEventTable.Layout layout, PartitionKey partition, long sequenceNr) {
        return events.bind(
                layout,
                INSERT_ROW + " VALUES (?, ?, ?, 0)",
                partition.persistenceId(),
                partition.partitionNr(),
                -sequenceNr);
    }

    static boolean endsPage(SerializedEvent event) {
        byte[] payload = event.payload().bytes();
        return payload != null
                && new SplittableRandom(event.sequenceNr()).nextInt(MEAN_DISTANCE_BYTES) < payload.length;
    }

    /** Returns the sequence numbers at which the reads of an inclusive range end. The last is that of the range. */
    static CompletableFuture<NavigableSet<Long>> read(
            CassandraEventTable events, PartitionKey partition, long from, long to) {
        NavigableSet<Long> ends = new TreeSet<>(List.of(to));
        if (to - from < MAX_UNCHECKED_EVENTS) {
            return CompletableFuture.completedFuture(ends);
        }
        return events.queryAllRows(SELECT, partition.persistenceId(), partition.partitionNr(), -to, -from)
                .thenApply(rows -> {
                    rows.forEach(row -> ends.add(-row.getLong(0)));
                    return ends;
                });
    }
}
