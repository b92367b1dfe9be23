package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.ViewConnections;
import dev.muster.persistence.postgresql.connection.WorkerQueue;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.postgresql.PostgresqlServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives a store fewer connections than it has workers, through its setting and through its role's limit. */
@Tag("real-time")
@Tag("extended")
class PostgresqlConnectionLimitTest {
    private final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    private final AtomicInteger blockedTasks = new AtomicInteger();
    private String url;
    private String user;
    private StoreClient node;

    @AfterEach
    void stop() {
        unblocked.complete(true);
        if (node != null) {
            node.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "11", "-3", "3.5", "many"})
    void an_invalid_limit_is_refused(String value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PostgresqlSettings.from(
                        StoreClient.config("jdbc:postgresql://localhost/shop", "connections = " + value), null))
                .withMessage(
                        "muster.persistence.postgresql.connections must be a whole number from 3 to 10, was " + value);
    }

    @Test
    void the_cluster_record_has_a_connection_while_other_work_blocks_all_the_rest() {
        start(-1, "connections = 3", "timeout = 60s");

        for (WorkerQueue queue : List.of(
                node.store.database().writes(),
                node.store.database().reads(),
                node.store.database().fences(),
                node.store.database().cleanup())) {
            var unused = queue.run(session -> block());
        }
        eventually().until(() -> blockedTasks.get() == 2);

        readRecord();
        assertThat(blockedTasks).hasValue(2);
        assertThat(countConnections()).isEqualTo(3);
    }

    @Test
    void entities_have_a_connection_while_views_block() {
        start(-1, "connections = 3", "timeout = 60s");

        for (ViewConnections.Purpose purpose :
                List.of(ViewConnections.Purpose.QUERY, ViewConnections.Purpose.QUERY, ViewConnections.Purpose.WRITE)) {
            var unused = ViewConnections.of(node.store.database()).run(purpose, 0, statements -> block());
        }
        eventually().until(() -> blockedTasks.get() == 1);

        assertWorks("A|1");
        assertThat(blockedTasks).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("slow")
    void a_flood_of_reads_does_not_starve_other_work(int roleLimit) {
        start(roleLimit, "connections = 3", "timeout = 60s");
        readRecord();

        CompletableFuture<?> lastRead = null;
        for (int i = 0; i < 5000; i++) {
            lastRead = node.store
                    .database()
                    .reads()
                    .run(session -> unblocked.isDone()
                            ? List.of()
                            : session.list("SELECT pg_sleep(0.02)", List.of(), row -> 1));
        }

        assertWorks("A|1");
        assertThat(lastRead).isNotDone();
    }

    @Test
    void a_deletion_does_not_overtake_a_save() {
        start(-1, "connections = 3", "timeout = 60s");
        List<CompletableFuture<?>> changes = new ArrayList<>();

        for (int i = 0; i < 1000; i++) {
            changes.add(saveSnapshot("A|" + i));
            changes.add(node.store.snapshots().delete("A|" + i, SnapshotSelectionCriteria.latest()));
            changes.add(node.store.states().readRevision("B|" + i));
        }
        changes.forEach(StoreClient::get);

        assertThat(sql(url, "SELECT count(*) FROM muster.snapshot")).isZero();
    }

    @Test
    void all_work_shares_the_only_connection_that_the_server_grants() {
        start(1);

        assertWorks("A|1");

        assertThat(node.fault()).isEmpty();
    }

    @Test
    @Tag("slow")
    void the_cluster_record_takes_over_another_connection_if_its_own_is_reset() {
        start(-1);
        assertWorks("A|1");
        eventually().until(() -> countConnections() >= 2);
        setRoleLimit(0);

        terminateConnectionOf(node.store.database().control());

        assertWorks("A|2");
        assertThat(node.fault()).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_statement_that_times_out_does_not_cost_the_other_connections() {
        start(-1, "timeout = 3s");
        assertWorks("A|1");
        eventually().until(() -> countConnections() >= 2);
        setRoleLimit(0);
        AtomicInteger attempts = new AtomicInteger();

        WorkerQueue reads = node.store.database().reads();
        var unused = reads.run(session ->
                session.list("SELECT pg_sleep(?)", List.of(attempts.getAndIncrement() == 0 ? 20 : 0), row -> 1));
        eventually().until(() -> node.fault().isPresent());

        assertWorks("A|2");
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void a_node_without_any_connection_reports_the_remedy_and_recovers() {
        start(0, "timeout = 3s");

        assertThat(failureOf(node.store.witness("cluster").read()))
                .hasMessageContainingAll("too many connections", "max_connections", "postgresql.connections");
        setRoleLimit(-1);

        eventually().until(() -> node.fault().isEmpty());
        assertWorks("A|1");
    }

    @Test
    @Tag("slow")
    void no_write_is_lost_while_the_server_takes_away_all_connections_but_one() {
        start(-1);

        try (WriteLoad load = new WriteLoad(node)) {
            eventually().until(() -> countConnections() >= 3);
            setRoleLimit(0);
            while (countConnections() > 1) {
                load.awaitWrites(50);
                sql(
                        url,
                        "SELECT count(pg_terminate_backend(pid, 10000)) FROM (SELECT pid " + backends()
                                + " LIMIT 1) b");
            }
            load.awaitWrites(50);
            setRoleLimit(-1);

            eventually().until(() -> countConnections() >= 3);
            load.verify();
            assertThat(load.failedWrites()).isZero();
        }
    }

    private void start(int roleLimit, String... settings) {
        url = TestPostgresql.server().createDatabase();
        String database = PostgresqlServer.databaseOf(url);
        user = "limited_" + database;
        sql(url, "CREATE ROLE " + user + " LOGIN PASSWORD 'secret'; ALTER DATABASE " + database + " OWNER TO " + user);
        setRoleLimit(roleLimit);
        node = new StoreClient(url.replaceFirst("\\?.*", "?user=" + user + "&password=secret"), settings);
    }

    private void setRoleLimit(int limit) {
        sql(url, "ALTER ROLE " + user + " CONNECTION LIMIT " + limit);
    }

    private String backends() {
        return "FROM pg_stat_activity WHERE usename = '" + user + "'";
    }

    private long countConnections() {
        return sql(url, "SELECT count(*) " + backends());
    }

    private void terminateConnectionOf(WorkerQueue queue) {
        int pid = get(queue.run(session -> session.list("SELECT pg_backend_pid()", List.of(), row -> row.getInt(1))))
                .get(0);
        sql(url, "SELECT pg_terminate_backend(" + pid + ", 10000)::int");
    }

    private boolean block() {
        blockedTasks.incrementAndGet();
        return unblocked.join();
    }

    private CompletableFuture<?> saveSnapshot(String id) {
        return node.store.snapshots().save(new SnapshotMetadata(id, 1, 1), node.serialize("a"), SerializedValue.ABSENT);
    }

    private void readRecord() {
        assertThat(get(node.store.witness("cluster").read()).revision()).isZero();
    }

    private void assertWorks(String id) {
        readRecord();
        get(node.append(node.own(id), 1, "a"));
        get(saveSnapshot(id));
        assertThat(node.replay(id)).containsExactly("a");
    }
}
