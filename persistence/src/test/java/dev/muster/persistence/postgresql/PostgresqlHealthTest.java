package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EventOffset;
import dev.muster.persistence.postgresql.connection.TestConnections;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.postgresql.PostgresqlServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Makes the server reject writes on connections that work. */
@Tag("real-time")
class PostgresqlHealthTest {
    private String url;
    private String user;
    private StoreClient node;
    private EntityJournal journal;

    @BeforeEach
    void start() {
        url = TestPostgresql.server().createDatabase();
        String database = PostgresqlServer.databaseOf(url);
        user = "owner_" + database;
        sql(url, "CREATE ROLE " + user + " LOGIN PASSWORD 'secret'; ALTER DATABASE " + database + " OWNER TO " + user);
        node = new StoreClient(url.replaceFirst("\\?.*", "?user=" + user + "&password=secret"));
        journal = node.own("A|1");
        get(node.append(journal, 1, "a"));
    }

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    @Tag("slow")
    void a_revoked_privilege_is_a_fault_until_it_is_granted_again() {
        sql(url, "REVOKE INSERT ON muster.event FROM " + user);

        failureOf(node.append(journal, 2, "b"));

        eventually().until(() -> node.fault().isPresent());
        eventually()
                .during(Duration.ofSeconds(3))
                .failFast(() -> node.fault().isEmpty())
                .until(() -> true);
        assertThat(node.fault().orElseThrow().sentence()).contains("muster.event", "GRANT");
        sql(url, "GRANT INSERT ON muster.event TO " + user);
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void a_sequence_that_is_behind_is_a_fault_with_its_remedy() {
        node.ownAll(IntStream.range(2, 100).mapToObj(i -> "A|" + i).toList());
        sql(url, "SELECT setval('muster.entity_key_seq', 1)");

        assertThat(failureOf(node.store.journalOf("A|new").acquireFence(0))).hasMessageContaining("schema --apply");

        eventually().until(() -> node.fault().isPresent());
        assertThat(node.fault().orElseThrow().sentence()).contains("a sequence is behind");
        sql(url, "SELECT setval('muster.entity_key_seq', 1000)");
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void an_entity_whose_writes_are_all_rejected_is_no_fault() {
        rejectEvents("NEW.nr = 2");

        for (int i = 0; i < 5; i++) {
            assertThat(failureOf(node.append(journal, 2, "b"))).hasMessageContaining("rejected");
        }

        eventually()
                .during(Duration.ofSeconds(2))
                .failFast(() -> node.fault().isPresent())
                .until(() -> true);
    }

    @Test
    void an_operation_that_fails_for_several_entities_is_a_fault_until_it_succeeds() {
        List<EntityJournal> journals = node.ownAll(List.of("A|2", "A|3", "A|4"));
        rejectEvents("NEW.nr = 2");

        journals.forEach(other -> failureOf(node.append(other, 1, "a", "b")));

        assertThat(node.fault().orElseThrow().sentence()).contains("rejected");
        get(node.append(journals.get(0), 1, "a"));
        assertThat(node.fault()).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_full_disk_is_a_fault_until_a_large_probe_succeeds_although_small_writes_fit() {
        sql(url, """
                CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql
                AS $$ BEGIN RAISE 'no space' USING ERRCODE = 'disk_full'; END $$;
                CREATE TRIGGER fill BEFORE INSERT ON muster.event FOR EACH ROW WHEN (length(NEW.body) > 4000) EXECUTE FUNCTION fill()""");

        failureOf(node.append(journal, 2, "x".repeat(5000)));
        get(node.append(node.own("A|2"), 1, "a"));

        eventually().until(() -> node.fault().isPresent());
        eventually()
                .during(Duration.ofSeconds(3))
                .failFast(() -> node.fault().isEmpty())
                .until(() -> true);
        sql(url, "DROP TRIGGER fill ON muster.event");
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void a_writer_without_a_connection_leaves_the_requests_to_the_other() {
        sql(url, "ALTER ROLE " + user + " CONNECTION LIMIT 0");

        for (int nr = 2; nr <= 100; nr++) {
            get(node.append(journal, nr, "a"));
        }
    }

    @Test
    @Tag("slow")
    void writer_rows_are_replaced_and_removed_as_writes_go_on() {
        for (int nr = 2; nr <= 1500; nr++) {
            get(node.append(journal, nr, "a"));
        }

        assertThat(sql(url, "SELECT max(writes) FROM muster.writer")).isLessThanOrEqualTo(200);
        assertThat(sql(url, "SELECT count(*) FROM muster.writer"))
                .as("one row for fences and two for each writer")
                .isLessThanOrEqualTo(5);
        node.own("A|2");
        assertThat(node.fault()).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_running_node_removes_only_old_writer_rows_that_many_others_have_followed() {
        sql(url, """
                INSERT INTO muster.writer (id, writes, seen_at) VALUES (1, 1, now() - interval '8 days'), (2, 1, now() - interval '6 days');
                INSERT INTO muster.writer (id, writes) SELECT generate_series(3, 10002), 1""");

        try (StoreClient other = new StoreClient(url, "timeout = 3s")) {
            eventually().until(() -> sql(url, "SELECT sum(id) FROM muster.writer WHERE id IN (1, 2)") == 2);
            assertThat(other.fault()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void a_jump_of_the_clock_does_not_remove_the_writer_rows_of_a_running_node() {
        sql(url, """
                UPDATE muster.writer SET seen_at = seen_at - interval '8 days';
                INSERT INTO muster.writer (id, writes, seen_at)
                SELECT i, 1, now() - interval '9 days' + i * interval '1 second' FROM generate_series(1, 10001) i""");

        try (StoreClient other = new StoreClient(url, "timeout = 3s")) {
            eventually().until(() -> sql(url, "SELECT count(*) FROM muster.writer WHERE id = 1") == 0);

            get(node.append(node.own("A|1"), 2, "b"));
            assertThat(node.fault()).isEmpty();
            assertThat(other.fault()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void a_task_that_keeps_failing_is_no_fault() {
        for (int i = 0; i < 5; i++) {
            failureOf(node.store
                    .database()
                    .cleanup()
                    .run(session -> session.list("SELECT muster.missing()", List.of(), row -> true)));
        }

        assertThat(node.fault()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT FROM muster.entity FOR UPDATE", "LOCK muster.event"})
    @Tag("slow")
    void a_write_waits_for_a_lock_if_the_role_cannot_read_the_system_views(String lock) throws SQLException {
        sql(url, "REVOKE SELECT ON pg_locks, pg_stat_activity FROM PUBLIC");
        try (StoreClient restricted =
                new StoreClient(url.replaceFirst("\\?.*", "?user=" + user + "&password=secret"), "timeout = 50s")) {
            EntityJournal owned = restricted.own("A|1");
            try (Connection foreign = StoreClient.begin(url, lock)) {
                CompletableFuture<?> write = restricted.append(owned, 2, "b");
                eventually()
                        .during(Duration.ofSeconds(1))
                        .failFast(write::isDone)
                        .until(() -> true);

                foreign.rollback();

                get(write);
            }
        }
    }

    @Test
    @Tag("slow")
    void works_with_forced_binary_transfer() {
        try (StoreClient binary = new StoreClient(url + "&prepareThreshold=-1")) {
            get(binary.append(binary.own("A|1"), 2, "b"));
            get(binary.writeState("S|1", binary.ownState("S|1"), 1, "s"));

            assertThat(binary.replay("A|1")).containsExactly("a", "b");
            assertThat(binary.recoverState("S|1")).isEqualTo("s");
            assertThat(get(binary.read("A", EventOffset.START, 2))).hasSize(2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 10})
    @Tag("slow")
    void a_rotated_role_fails_no_write(int connections) {
        String lease = user + "_lease";
        sql(url, "CREATE ROLE " + lease + " LOGIN PASSWORD 'secret' IN ROLE " + user);
        try (PlainPool pool = new PlainPool(url.replaceFirst("\\?.*", "?user=" + lease + "&password=secret"));
                StoreClient rotating = new StoreClient(pool, "connections = " + connections)) {
            EntityJournal owned = rotating.own("A|1");

            pool.setUser(user);
            sql(url, "DROP ROLE " + lease);

            for (int nr = 2; nr <= 20; nr++) {
                get(rotating.append(owned, nr, "b"));
                assertThat(rotating.fault()).isEmpty();
            }
        }
    }

    @Test
    @Tag("slow")
    void old_connections_are_replaced_but_only_once_the_role_can_log_in() {
        eventually().until(() -> countSessions("true") >= 2);
        sql(url, "ALTER ROLE " + user + " NOLOGIN; CREATE TABLE earlier AS SELECT pid FROM pg_stat_activity");

        TestConnections.reachMaximumAge(node.store.database());
        eventually().until(() -> TestPostgresql.server().log().contains(user + "\" is not permitted to log in"));
        get(node.append(journal, 2, "b"));
        TestConnections.reachMaximumAge(node.store.database()); // One may have been opening before.
        sql(url, "ALTER ROLE " + user + " LOGIN");

        eventually().until(() -> countSessions("pid IN (TABLE earlier)") == 0);
        get(node.append(journal, 3, "c"));
    }

    @Test
    @Tag("slow")
    void a_connection_survives_a_check_that_times_out_on_a_lock() throws SQLException {
        eventually().during(Duration.ofSeconds(1)).until(() -> countSessions("state = 'idle'") >= 2);
        sql(url, "ALTER ROLE " + user + " CONNECTION LIMIT 0");

        try (Connection foreign = StoreClient.begin(url, "LOCK muster.writer")) {
            TestConnections.discardOne(node.store.database());
            failureOf(node.append(journal, 2, "b"));
            foreign.rollback();
        }

        eventually().ignoreExceptions().untilAsserted(() -> node.own("A|2"));
    }

    private long countSessions(String condition) {
        return sql(url, "SELECT count(*) FROM pg_stat_activity WHERE usename = '" + user + "' AND " + condition);
    }

    /** The error's class is one that no data causes. */
    private void rejectEvents(String condition) {
        sql(url, """
                CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql
                AS $$ BEGIN RAISE 'rejected' USING ERRCODE = 'out_of_memory'; END $$;
                CREATE TRIGGER reject BEFORE INSERT ON muster.event FOR EACH ROW WHEN (%s) EXECUTE FUNCTION reject()""".formatted(condition));
    }
}
