package dev.muster.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.context.DriverContext;
import com.datastax.oss.driver.api.core.time.TimestampGenerator;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.cassandra.DriverSessions;
import dev.muster.persistence.cassandra.TestCassandra;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.SnapshotProtocol.DeleteSnapshots;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests deletions and writes whose timestamps come from skewed clocks. Plain CQL simulates other nodes, including those
 * of earlier releases.
 */
@Tag("slow")
@Tag("real-time")
class CassandraWrongClockTest {
    private static final long END_OF_LIFE = 1 << 20;
    private static final AtomicReference<Duration> SKEW = new AtomicReference<>(Duration.ZERO);
    private static CqlSession cql;
    private static ActorSystem node;

    private final String id = "Account|" + UUID.randomUUID();

    /** The driver's clock on the node under test. */
    public static final class SkewedClock implements TimestampGenerator {
        public SkewedClock(DriverContext context) {}

        @Override
        public long next() {
            return micros(SKEW.get());
        }

        @Override
        public void close() {}
    }

    @BeforeAll
    static void start() {
        Config config = TestCassandra.keyspace("clocks");
        cql = DriverSessions.open(config.withFallback(ConfigFactory.load()).getConfig("datastax-java-driver"))
                .join();
        node = PluginFixture.start(ConfigFactory.parseString("""
                datastax-java-driver.advanced.timestamp-generator.class = "%s"
                """.formatted(SkewedClock.class.getName()))
                .withFallback(config));
    }

    @AfterAll
    static void stop() {
        if (node != null) {
            PluginFixture.stop(node);
            cql.close();
        }
    }

    @BeforeEach
    void resetClock() {
        SKEW.set(Duration.ZERO);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-P2D", "P2D"})
    void erasure_removes_the_events_and_keeps_the_next_generation(Duration skew) {
        JournalClient writer = JournalClient.recovered(node, id);
        writer.write(1, List.of("one", "two"));
        SKEW.set(skew);

        writer.deleteTo(END_OF_LIFE);

        SKEW.set(Duration.ZERO);
        JournalClient.recovered(node, id, END_OF_LIFE).write(END_OF_LIFE + 1, List.of("new"));
        assertThat(events(id)).containsExactly(END_OF_LIFE + 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-P2D", "P2D"})
    void erasure_removes_the_snapshots_and_drops_a_late_one(Duration skew) {
        JournalClient writer = JournalClient.recovered(node, id);
        writer.write(1, List.of("one", "two"));
        insertSnapshot(1, Duration.ofDays(2));
        SKEW.set(skew);

        writer.deleteTo(END_OF_LIFE);
        writer.saveSnapshot(node, 2);

        assertThat(snapshots()).isEmpty();
    }

    @Test
    void erasure_removes_provisional_events_written_with_a_fast_clock() {
        String fast = "Fast|" + UUID.randomUUID();
        JournalClient writer = JournalClient.recovered(node, fast);
        SKEW.set(Duration.ofDays(2));
        writer.write(1, List.of("one"));
        SKEW.set(Duration.ZERO);

        writer.deleteTo(END_OF_LIFE);

        assertThat(events(fast)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-P2D", "P2D"})
    void erasure_removes_a_state_and_keeps_the_next_one(Duration skew) {
        DurableStateUpdateStore<Object> states = LostWritesContract.states(node);
        states.upsertObject(id, 1, "old", "").toCompletableFuture().join();
        SKEW.set(skew);

        states.deleteObject(id, 2).toCompletableFuture().join();

        assertThat(states.getObject(id).toCompletableFuture().join().value()).isEmpty();
        SKEW.set(Duration.ZERO);
        states.upsertObject(id, 3, "new", "").toCompletableFuture().join();
        assertThat(states.getObject(id).toCompletableFuture().join().value()).contains("new");
    }

    @ParameterizedTest
    @ValueSource(longs = {7, END_OF_LIFE, Long.MAX_VALUE})
    void a_deletion_removes_snapshots_written_with_a_fast_clock(long upTo) {
        insertSnapshot(3, Duration.ofDays(2));
        insertSnapshot(5, Duration.ZERO);

        deleteSnapshots(upTo);

        assertThat(snapshots()).isEmpty();
    }

    @Test
    void a_snapshot_that_arrives_after_the_erasure_stays_erased() {
        deleteSnapshots(END_OF_LIFE);

        insertSnapshot(5, Duration.ofDays(2));

        assertThat(snapshots()).isEmpty();
    }

    @Test
    void a_deletion_with_a_fast_clock_does_not_hide_later_snapshots() {
        insertSnapshot(3, Duration.ZERO);
        SKEW.set(Duration.ofDays(2));
        deleteSnapshots(Long.MAX_VALUE);

        insertSnapshot(5, Duration.ZERO);

        assertThat(snapshots()).containsExactly(5L);
    }

    @Test
    void a_snapshot_is_saved_over_a_tombstone_from_the_future() {
        cql.execute(
                "DELETE FROM clocks.snapshot USING TIMESTAMP ? WHERE persistence_id = ?",
                micros(Duration.ofDays(2)),
                id);

        JournalClient.unrecovered(node, id).saveSnapshot(node, 5);

        assertThat(snapshots()).containsExactly(5L);
    }

    @Test
    void a_snapshot_replaces_one_from_the_future() {
        insertSnapshot(5, Duration.ofDays(2));

        JournalClient.unrecovered(node, id).saveSnapshot(node, 5);

        assertThat(cql.execute("SELECT timestamp FROM clocks.snapshot WHERE persistence_id = ?", id))
                .singleElement()
                .matches(row -> row.getLong(0) > 1);
    }

    @Test
    void saving_a_snapshot_that_a_deletion_hides_fails_unless_the_journal_was_erased() {
        deleteSnapshots(END_OF_LIFE);

        assertThatThrownBy(() -> JournalClient.unrecovered(node, id).saveSnapshot(node, 5))
                .hasMessageContaining("a deletion covers that sequence number");
    }

    private void insertSnapshot(long sequenceNr, Duration skew) {
        cql.execute(
                "INSERT INTO clocks.snapshot (persistence_id, sequence_nr, timestamp) VALUES (?, ?, 1) USING TIMESTAMP ?",
                id,
                sequenceNr,
                micros(skew));
    }

    private void deleteSnapshots(long upTo) {
        TestKit probe = new TestKit(node);
        Persistence.get(node)
                .snapshotStoreFor("", ConfigFactory.empty())
                .tell(new DeleteSnapshots(id, SnapshotSelectionCriteria.create(upTo, Long.MAX_VALUE)), probe.getRef());
        probe.expectMsgClass(DeleteSnapshotsSuccess.class);
    }

    private List<Long> snapshots() {
        return cql.execute("SELECT sequence_nr FROM clocks.snapshot WHERE persistence_id = ?", id)
                .map(row -> row.getLong(0))
                .all();
    }

    private static List<Long> events(String persistenceId) {
        return cql
                .execute(
                        "SELECT sequence_nr FROM clocks.event WHERE persistence_id = ? AND sequence_nr > 0 ALLOW FILTERING",
                        persistenceId)
                .all()
                .stream()
                .filter(row -> !row.isNull(0))
                .map(row -> row.getLong(0))
                .toList();
    }

    private static long micros(Duration skew) {
        return (System.currentTimeMillis() + skew.toMillis()) * 1000;
    }
}
