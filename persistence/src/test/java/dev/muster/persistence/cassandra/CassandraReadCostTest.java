package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.config.DriverExecutionProfile;
import com.datastax.oss.driver.api.core.connection.FrameTooLongException;
import com.datastax.oss.driver.api.core.context.DriverContext;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.session.Request;
import com.datastax.oss.driver.api.core.tracker.RequestTracker;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.Slices;
import dev.muster.persistence.reading.StoreReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that reads are bounded in bytes, and that their number does not follow the length of a history. */
@Tag("slow")
@Tag("real-time")
class CassandraReadCostTest {
    private static final Queue<String> EVENT_QUERIES = new ConcurrentLinkedQueue<>();

    private static final AtomicInteger FAILURES = new AtomicInteger();

    private final String type = "Type" + UUID.randomUUID();
    private final String id = type + "|a";
    private ActorSystem system;
    private Journal journal;
    private long highest;

    public static final class Recording implements RequestTracker {
        public Recording(DriverContext context) {}

        @Override
        public void onSuccess(Request request, long nanos, DriverExecutionProfile profile, Node node, String prefix) {
            if (request instanceof BoundStatement bound
                    && bound.getPreparedStatement().getQuery().contains(".event ")) {
                EVENT_QUERIES.add(bound.getPreparedStatement().getQuery());
            }
        }

        @Override
        public void onError(
                Request request,
                Throwable error,
                long nanos,
                DriverExecutionProfile profile,
                Node node,
                String prefix) {
            if (error instanceof FrameTooLongException) {
                FAILURES.incrementAndGet();
            }
        }

        @Override
        public void close() {}
    }

    @AfterEach
    void stop() {
        PluginFixture.stop(system);
    }

    @Test
    void a_takeover_after_a_long_write_takes_few_requests() {
        start(TestCassandra.keyspace("costs"), "");
        append(3000, 1);

        assertThat(countRequests(
                        () -> store().openJournal(id).acquireFence(highest + 1).join()))
                .isLessThan(18); // It pages through the write twice: to adopt it, and to index it again.
    }

    @Test
    void the_search_for_the_last_write_reads_no_earlier_payload() {
        start(TestCassandra.keyspace("costs"), "datastax-java-driver.advanced.protocol.max-frame-length = 8MB");
        for (int write = 0; write < 12; write++) {
            append(1, 1_000_000);
        }
        append(25, 1);

        assertThat(store().openJournal(id).acquireFence(highest + 1).join()).isEqualTo(37);

        assertThat(FAILURES).as("pages that were too large").hasValue(0);
    }

    @Test
    void large_events_after_small_ones_are_read_in_small_pages() {
        start(TestCassandra.keyspace("costs"), "datastax-java-driver.advanced.protocol.max-frame-length = 8MB");
        append(1000, 1);
        for (int write = 0; write < 20; write++) {
            append(2, 600_000);
        }

        assertThat(replay())
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, highest).boxed().toList());
        assertThat(FAILURES).as("pages that were too large").hasValue(0);
        assertThat(countRequests(this::replay)).as("requests for 23 MiB").isBetween(12, 46);
        List<Long> consumed = EventLog.of(system)
                .events(type, Slices.ALL, EventOffset.START)
                .take(highest)
                .map(EntityEvent::sequenceNr)
                .runWith(Sink.seq(), system)
                .toCompletableFuture()
                .join();
        assertThat(consumed)
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, highest).boxed().toList());
    }

    @Test
    void a_page_of_an_earlier_release_that_is_too_large_is_read_again_with_fewer_rows() {
        start(TestCassandra.keyspace("costs"), "datastax-java-driver.advanced.protocol.max-frame-length = 8MB");
        append(100, 1);
        for (int write = 0; write < 10; write++) {
            append(2, 600_000);
        }
        CassandraSession.of(system)
                .execute(
                        "DELETE FROM ${keyspace}.event USING TIMESTAMP " + Erasure.TIMESTAMP_MICROS
                                + " WHERE persistence_id = ? AND part_nr = 0 AND sequence_nr < 0",
                        id)
                .join();

        assertThat(replay())
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, highest).boxed().toList());
    }

    @Test
    void a_reader_finds_the_end_of_a_history_that_it_knows_at_once() {
        start(TestCassandra.keyspaceOfSmallPartitions("short_costs"), "");
        for (int write = 0; write < 41; write++) {
            append(1, 1);
        }

        try (StoreReader reader = store().openReader()) {
            assertThat(reader.readHighestSequenceNr(id)).isEqualTo(41);
            assertThat(countRequests(
                            () -> assertThat(reader.readHighestSequenceNr(id)).isEqualTo(41)))
                    .isEqualTo(3); // The head, the last write, and the head again.
        }
    }

    @Test
    void a_deletion_leaves_a_live_row_first_so_that_writes_do_not_read_the_deleted_ones() {
        start(TestCassandra.keyspace("costs"), "");
        append(10, 1);
        journal.deleteTo(8).join();

        assertThat(CassandraSession.of(system)
                        .queryAllRows(
                                "SELECT sequence_nr FROM ${keyspace}.event WHERE persistence_id = ? AND part_nr = 0",
                                id)
                        .join())
                .extracting(row -> row.getLong(0))
                .containsExactly(0L, 9L, 10L);
    }

    private void start(Config keyspace, String settings) {
        system = PluginFixture.start(
                ConfigFactory.parseString(settings + "\ndatastax-java-driver.advanced.request-tracker.classes = [\""
                                + Recording.class.getName() + "\"]")
                        .withFallback(keyspace));
        FAILURES.set(0);
        journal = store().openJournal(id);
        journal.acquireFence(1).join();
    }

    private CassandraKeyspaceStore store() {
        return CassandraKeyspaceStore.of(system);
    }

    private void append(int events, int bytes) {
        List<JournalEntry> entries = new ArrayList<>();
        for (int count = 0; count < events; count++) {
            entries.add(new JournalEntry(++highest, new byte[bytes], 1, "writer"));
        }
        journal.append(entries).join();
    }

    private List<Long> replay() {
        List<Long> numbers = new ArrayList<>();
        journal.replay(1, highest, Long.MAX_VALUE, entry -> numbers.add(entry.sequenceNr()))
                .join();
        return numbers;
    }

    /** The driver reports a request just after it has completed it, so a last one shows that all have been reported. */
    private int countRequests(Runnable action) {
        awaitReports();
        action.run();
        return awaitReports();
    }

    private int awaitReports() {
        String marker = "SELECT epoch FROM ${keyspace}.event WHERE persistence_id = 'marker' AND part_nr = 0";
        CassandraSession.of(system).execute(marker).join();
        await().atMost(Duration.ofMinutes(1)).until(() -> EVENT_QUERIES.removeIf(query -> query.contains("'marker'")));
        int count = EVENT_QUERIES.size();
        EVENT_QUERIES.clear();
        return count;
    }
}
