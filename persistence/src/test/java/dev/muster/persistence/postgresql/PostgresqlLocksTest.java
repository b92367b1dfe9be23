package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.begin;
import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.Snapshots;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds locks against a store, in foreign transactions and in those of nodes that have gone silent. */
@Tag("slow")
@Tag("real-time")
class PostgresqlLocksTest {
    private String url;

    @BeforeEach
    void createDatabase() {
        url = TestPostgresql.server().createDatabase();
    }

    @ParameterizedTest
    @ValueSource(strings = {"muster", "shop"})
    void another_node_ends_the_transaction_of_a_node_that_has_gone_silent(String schema) throws IOException {
        try (StoreClient successor = new StoreClient(url, "timeout = 2s", "schema = " + schema);
                FaultyProxy proxy = new FaultyProxy(TestPostgresql.server().port());
                StoreClient silent = new StoreClient(proxy.route(url), "timeout = 1s", "schema = " + schema)) {
            successor.own("A|1");
            EntityJournal journal = silent.own("A|1");
            var unused =
                    proxy.inject(FaultyProxy.Fault.LOST_COMMIT, "append_event", () -> silent.append(journal, 1, "a"));
            eventually().until(() -> countBackends("backend_xid IS NOT NULL AND wait_event = 'ClientRead'") == 1);

            eventually().ignoreExceptions().untilAsserted(() -> successor.own("A|1"));

            assertThat(successor.replay("A|1")).isEmpty();
        }
    }

    @Test
    void a_foreign_transaction_is_not_ended_and_its_locked_row_is_no_fault() throws SQLException {
        try (StoreClient node = new StoreClient(url, "timeout = 1s")) {
            EntityJournal journal = node.own("A|1");
            try (Connection foreign =
                    begin(url, "SELECT muster.check_writes('{}', '{}') FROM muster.entity FOR UPDATE")) {
                for (int i = 0; i < 3; i++) {
                    assertThat(failureOf(node.append(journal, 1, "a"))).hasStackTraceContaining("holds a lock");
                }

                assertThat(node.fault()).isEmpty();
                assertThat(foreign.isValid(10)).isTrue();
            }
        }
    }

    @Test
    void a_locked_table_delays_no_write_to_another_table() throws SQLException {
        try (StoreClient node = new StoreClient(url, "timeout = 50s")) {
            EntityJournal journal = node.own("A|1");
            List<StateFence> fences =
                    IntStream.range(0, 400).mapToObj(i -> node.store.states().acquireFence("S|" + i)).toList().stream()
                            .map(acquired -> get(acquired).fence())
                            .toList();
            try (Connection foreign = begin(url, "REINDEX TABLE muster.state")) {
                List<? extends CompletableFuture<?>> blocked = IntStream.range(0, fences.size())
                        .mapToObj(i -> node.writeState("S|" + i, fences.get(i), 1, "a"))
                        .toList();

                long startNanos = System.nanoTime();
                for (int nr = 1; nr <= 50; nr++) {
                    get(node.append(journal, nr, "a"));
                }

                // Trying each blocked write once would take 20 s.
                assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(Duration.ofSeconds(10));
                assertThat(blocked).noneMatch(CompletableFuture::isDone);
                foreign.rollback();
                blocked.forEach(StoreClient::get);
            }
        }
    }

    @Test
    void a_locked_table_is_a_fault_from_the_first_failed_write_until_it_is_unlocked() throws SQLException {
        try (StoreClient node = new StoreClient(url, "timeout = 1s")) {
            StateFence fence = node.ownState("S|1");
            try (Connection foreign = begin(url, "LOCK muster.state")) {
                assertThat(failureOf(node.writeState("S|1", fence, 1, "a"))).hasStackTraceContaining("a lock on state");

                eventually().until(() -> node.fault().isPresent());
                assertThat(node.fault().map(StoreFault::kind)).contains(StoreFault.Kind.LOCKED);
                foreign.rollback();
            }

            eventually().until(() -> node.fault().isEmpty());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"writer IN SHARE MODE", "logged_state_type"})
    void a_lock_on_any_table_that_a_write_needs_is_a_fault(String lock) throws SQLException {
        try (StoreClient node = new StoreClient(url, "timeout = 1s")) {
            StateFence fence = node.ownState("S|1");
            get(node.writeState("S|1", fence, 1, "a"));
            try (Connection foreign = begin(url, "LOCK muster." + lock)) {
                failureOf(node.writeState("S|1", fence, 2, "b"));

                eventually().until(() -> node.fault().isPresent());
                assertThat(node.fault().map(StoreFault::kind)).contains(StoreFault.Kind.LOCKED);
                foreign.rollback();
            }

            eventually().until(() -> node.fault().isEmpty());
        }
    }

    @ParameterizedTest
    @CsvSource({"SELECT FROM muster.entity FOR UPDATE, holds a lock. Look", "LOCK muster.event, holds a lock on event"})
    void an_unrelated_table_lock_is_not_blamed(String lock, String message) throws SQLException {
        try (StoreClient node = new StoreClient(url, "timeout = 1s")) {
            EntityJournal journal = node.own("A|1");
            try (Connection foreign = begin(url, "LOCK muster.snapshot, muster.state IN SHARE MODE; " + lock)) {
                assertThat(failureOf(node.append(journal, 1, "a"))).hasStackTraceContaining(message);
                foreign.rollback();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"LOCK muster.snapshot", "INSERT INTO muster.snapshot VALUES ('A|1', 1, 1, 'x')"})
    void a_deletion_of_snapshots_does_not_overtake_a_blocked_save(String lock) throws SQLException {
        try (StoreClient node = new StoreClient(url, "timeout = 50s")) {
            node.own("A|1");
            Snapshots snapshots = node.store.snapshots();
            try (Connection foreign = begin(url, lock)) {
                CompletableFuture<?> save = saveSnapshot(node, "A|1");
                eventually().until(() -> countBackends("wait_event_type = 'Lock'") > 0);
                CompletableFuture<?> deletion = snapshots.delete("A|1", SnapshotSelectionCriteria.latest());
                CompletableFuture<?> other = saveSnapshot(node, "A|2");
                if (lock.startsWith("INSERT")) {
                    get(other);
                }

                foreign.rollback();
                List.of(save, deletion, other).forEach(StoreClient::get);
            }

            assertThat(get(snapshots.loadNewest("A|1", SnapshotSelectionCriteria.latest())))
                    .isEmpty();
        }
    }

    @Test
    void a_statement_timeout_is_not_reported_as_a_lock() {
        try (StoreClient creator = new StoreClient(url)) {
            creator.own("A|1");
        }
        sql(url, """
                CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(60); END';
                CREATE TRIGGER stall BEFORE INSERT ON muster.event EXECUTE FUNCTION stall();
                ALTER DATABASE %s SET statement_timeout = '500ms'""".formatted(PostgresqlServer.databaseOf(url)));

        try (StoreClient node = new StoreClient(url, "timeout = 3s")) {
            assertThat(failureOf(node.append(node.own("A|1"), 1, "a"))).hasStackTraceContaining("statement_timeout");
        }
    }

    private static CompletableFuture<?> saveSnapshot(StoreClient node, String id) {
        return node.store.snapshots().save(new SnapshotMetadata(id, 1, 1), node.serialize("a"), SerializedValue.ABSENT);
    }

    private long countBackends(String condition) {
        return sql(url, "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND " + condition);
    }
}
