package dev.muster.persistence.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.postgresql.PostgresqlServer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that every committed batch gets a log position, although polls scan only the end of {@code pending}. */
@Tag("extended")
class PostgresqlNumberingTest {
    private static final String SETTLED = "SELECT settled FROM muster.log_progress";
    private static final String LOGGED = "SELECT count(*) FROM muster.log";

    private SqlClient client;

    @BeforeEach
    void connect() {
        client = SqlClient.onNewStore();
    }

    @AfterEach
    void disconnect() {
        if (client != null) {
            client.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 6000})
    void a_slow_commit_is_numbered_after_many_later_ones(int batches) {
        writeAndPoll(client, 2);
        try (SqlClient slow = beginWrite(batches)) {
            writeAndPoll(client, 5);

            slow.run("COMMIT");
            client.advanceLog();
        }

        assertThat(client.number(LOGGED)).isEqualTo(700 + batches);
        assertThat(client.number("SELECT muster.log_head()")).isEqualTo(700 + batches);
    }

    @Test
    void the_bound_rises_although_some_writer_is_always_in_flight() {
        SqlClient earlier = beginWrite(1);
        for (int round = 0; round < 6; round++) {
            writeAndPoll(client, 2);
            SqlClient later = beginWrite(1);
            earlier.run("COMMIT");
            earlier.close();
            earlier = later;
        }
        earlier.close();
        long settled = client.number(SETTLED);
        client.advanceLog();

        assertThat(settled).isGreaterThan(500);
        assertThat(client.number(LOGGED)).isEqualTo(6 * 201);
    }

    @Test
    void neither_a_rollback_nor_a_foreign_transaction_holds_the_bound_back() {
        try (SqlClient foreign = new SqlClient(client.url);
                SqlClient failed = beginWrite(1)) {
            foreign.run("BEGIN; CREATE TABLE report AS SELECT * FROM muster.pending");
            failed.run("ROLLBACK");

            writeAndPoll(client, 3);
            client.advanceLog();

            assertThat(client.number(SETTLED)).isEqualTo(301);
        }
    }

    @Test
    void a_role_that_may_not_read_pg_locks_numbers_the_batches_after_a_gap() {
        String role = "restricted_" + client.value("SELECT current_database()");
        client.run("CREATE ROLE " + role + "; GRANT USAGE ON SCHEMA muster TO " + role
                + "; GRANT ALL ON ALL TABLES IN SCHEMA muster TO " + role + "; REVOKE SELECT ON pg_locks FROM PUBLIC");
        writeAndPoll(client, 1);
        client.run("SELECT nextval('muster.pending_batch_seq'); SET ROLE " + role);

        writeAndPoll(client, 3);
        client.advanceLog();

        assertThat(client.number(LOGGED)).isEqualTo(400);
    }

    @Test
    void the_upgrade_does_not_depend_on_how_strings_are_escaped() {
        client.run("SET standard_conforming_strings = off");

        client.run(PostgresqlSchema.completeScript("other"));

        assertThat(client.number("SELECT other.schema_version()")).isEqualTo(2);
    }

    @Test
    void idle_polls_pass_a_gap_and_then_write_nothing() {
        writeAndPoll(client, 1);
        client.run("SELECT nextval('muster.pending_batch_seq'); " + insert(1));
        client.advanceLog();
        client.advanceLog();

        client.run("BEGIN");
        client.advanceLog();

        assertThat(client.number(SETTLED)).isEqualTo(102);
        assertThat(client.value("SELECT pg_current_xact_id_if_assigned() IS NULL"))
                .isEqualTo("t");
    }

    @Test
    void batches_are_numbered_after_the_sequence_has_started_again() {
        writeAndPoll(client, 3);
        client.run(insert(1));

        // The new sequence passes the numbers that were seen before any poll can notice.
        client.run("ALTER TABLE muster.pending ALTER batch RESTART");
        client.run(insert(300));
        client.run("SELECT nextval('muster.pending_batch_seq')");
        client.advanceLog();
        writeAndPoll(client, 3);

        assertThat(client.number(LOGGED)).isEqualTo(901);
    }

    @Test
    void batches_are_numbered_after_the_sequence_was_set_back() {
        writeAndPoll(client, 3);

        client.run("SELECT setval('muster.pending_batch_seq', 1)");
        writeAndPoll(client, 5);

        assertThat(client.number(LOGGED)).isEqualTo(800);
    }

    @Test
    void positions_continue_after_the_upgrade() {
        try (SqlClient old = new SqlClient(TestPostgresql.server().createDatabase())) {
            old.run(PostgresqlSchema.script("muster"));
            writeAndPoll(old, 1);
            old.run(insert(1));

            old.run(PostgresqlSchema.upgradeScript("muster"));
            writeAndPoll(old, 1);

            assertThat(old.value("SELECT count(*), max(position), muster.log_head() FROM muster.log"))
                    .isEqualTo("201 201 201");
        }
    }

    @Test
    @Tag("slow")
    void a_restored_dump_numbers_the_batches_that_were_waiting() {
        try (SqlClient slow = beginWrite(1)) {
            writeAndPoll(client, 3);
            slow.run("COMMIT");
        }
        PostgresqlServer server = TestPostgresql.server();
        String database = PostgresqlServer.databaseOf(client.url);

        try (SqlClient restored = new SqlClient(server.restore(server.dump(database), database + "_restored"))) {
            writeAndPoll(restored, 3);

            assertThat(restored.number(LOGGED)).isEqualTo(601);
        }
    }

    @Test
    @Tag("slow")
    void concurrent_writers_and_pollers_leave_no_batch_behind() {
        String writes = """
                DO $$ BEGIN FOR i IN 1 .. 1000 LOOP
                    %s;
                    PERFORM pg_sleep(0.05) WHERE random() < 0.01;
                    IF i %% 10 = 0 THEN ROLLBACK; ELSE COMMIT; END IF;
                    PERFORM muster.advance_log('{}', '{}', '{}') WHERE random() < 0.2;
                    COMMIT;
                END LOOP; END $$""".formatted(insert(3));

        List<CompletableFuture<Void>> writers = IntStream.range(0, 4)
                .mapToObj(i -> CompletableFuture.runAsync(
                        () -> {
                            try (SqlClient writer = new SqlClient(client.url)) {
                                writer.run(writes);
                            }
                        },
                        task -> new Thread(task).start()))
                .toList();
        writers.forEach(StoreClient::get);
        long settled = client.number(SETTLED);
        client.advanceLog();

        assertThat(settled).isPositive();
        assertThat(client.value("SELECT count(*), max(position) FROM muster.log"))
                .isEqualTo("10800 10800");
    }

    private SqlClient beginWrite(int batches) {
        SqlClient writer = new SqlClient(client.url);
        writer.run("BEGIN; " + insert(batches));
        return writer;
    }

    /** Commits 100 batches in each round. */
    private static void writeAndPoll(SqlClient client, int rounds) {
        for (int round = 0; round < rounds; round++) {
            client.run(insert(100));
            client.advanceLog();
        }
    }

    private static String insert(int batches) {
        return "INSERT INTO muster.pending (type, keys, nrs, slices) SELECT 'A', '{1}', '{1}', '{0}'"
                + " FROM generate_series(1, " + batches + ")";
    }
}
