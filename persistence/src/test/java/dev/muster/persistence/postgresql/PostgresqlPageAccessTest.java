package dev.muster.persistence.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.postgresql.connection.Session;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the number of pages which a function accesses depends neither on history nor on statistics. */
@Tag("slow")
class PostgresqlPageAccessTest {
    /** Allows for deeper indexes and for new pages. Passing over a table or over old versions takes hundreds. */
    private static final int TOLERANCE = 25;

    /** One round of calls on the entity and the state {@code A|1}. {@code NR} stands for their next number. */
    private static final List<String> CALLS = List.of(
            "fence_entities(WRITER, '{}', '{}', '{A|1}', '{A#2|1}', '{A}', '{0}', '{7}')",
            "append_event(WRITER, 1, 7, NR - 1, NR, true, 'x')",
            "append_event_list(WRITER, 1, 7, NR, ARRAY[NR + 1], '{t}', '{x}')",
            "append_events(WRITER, '{1,1}', '{7,8}', ARRAY[NR + 1, 0], '{1,1}', '{1,1}', ARRAY[NR + 2], '{t}', '{x}')",
            "load_events('{A|1}', ARRAY[NR], ARRAY[NR + 2], '{9}', 999)",
            "change_snapshots(WRITER, '{A|1}', ARRAY[NR], ARRAY[NR], '{1}', '{1}', '{x}')",
            "load_snapshots('{A|1}', '{0}', ARRAY[NR], '{0}', '{9}', 999)",
            "advance_log('{}', '{}', '{A}')",
            "advance_log('{}', '{}', '{}')",
            "read_log('A', muster.log_head() - 1, 0, 0, 0, 0, 1023, 1, 0, 9, 999)",
            "delete_events(WRITER, '{1}', '{7}', ARRAY[NR + 2], ARRAY[NR + 2], 1000)",
            "fence_states(WRITER, '{}', '{}', '{A|1}', '{7}', 999)",
            "write_state(WRITER, 'A|1', 7, NR, 1, 1, 'x')",
            "write_states(WRITER, '{A|1,A|1}', '{7,8}', ARRAY[NR + 1, 1], '{1,1}', 1, '{x,x}')",
            "write_states(WRITER, '{A|1}', '{7}', ARRAY[NR + 2], '{1}', 1, '{x}')",
            "load_states('{A|1}', 999)");

    private SqlClient client;
    private long nextNr = 1;

    @BeforeEach
    void connect() {
        client = SqlClient.onNewStore();
        for (String table : List.of("entity", "event", "snapshot", "state", "pending", "log", "log_progress")) {
            client.run("ALTER TABLE muster." + table + " SET (autovacuum_enabled = off)");
        }
    }

    @AfterEach
    void disconnect() {
        if (client != null) {
            client.close();
        }
    }

    @Test
    void plans_made_on_small_tables_serve_large_ones() {
        measure();
        client.run("VACUUM ANALYZE");
        measure();
        Map<String, Long> before = measure();

        addManyEntities();

        assertNoGrowth(before);
    }

    @Test
    void a_replay_to_the_end_that_was_planned_on_a_small_table_serves_a_large_one() {
        measure();
        client.run("VACUUM ANALYZE");
        client.run("SET plan_cache_mode = force_generic_plan; SET enable_seqscan = off");
        client.run("PREPARE replay AS "
                + EventReplay.SELECT_OPEN_PAGES.replace("?", "%s").formatted("$1", "$2", "$3", "$4", "$5"));
        String replay = "EXECUTE replay('{A|1}', '{1}', '{9}', '{9}', 999)";
        client.run(replay);
        long before = client.pagesOf(replay);

        addManyEntities();

        assertThat(client.pagesOf(replay)).isLessThan(before + TOLERANCE);
    }

    @Test
    void a_change_of_the_writer_row_that_was_planned_on_a_small_table_serves_a_large_one() {
        client.run("ALTER TABLE muster.writer SET (autovacuum_enabled = off)");
        client.run("VACUUM ANALYZE");
        client.run("SET plan_cache_mode = force_generic_plan");
        String prepare = Session.START_WRITER
                .replace("WITH", "PREPARE next_row AS WITH")
                .replace("?", "%s")
                .formatted("$1", "$2", "$3", "$4", "$5");
        client.run("BEGIN;" + prepare + "; EXECUTE next_row(-1, 1, 0, 0, 0); COMMIT");
        long before = client.pagesOf("EXECUTE next_row(-2, 1, 0, 0, -1)");

        client.run("INSERT INTO muster.writer (id, writes) SELECT -n, 1 FROM generate_series(10, 20000) n");

        assertThat(client.pagesOf("EXECUTE next_row(-3, 1, 0, 0, -2)")).isLessThan(before + TOLERANCE);
    }

    @Test
    void an_old_snapshot_slows_neither_polls_nor_a_hot_entity() {
        measure();
        Map<String, Long> before = measure();

        try (SqlClient dump = new SqlClient(client.url)) {
            dump.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_current_xact_id()");
            for (int round = 0; round < 60; round++) {
                client.run("""
                        DO $$ BEGIN FOR nr IN %d .. %d LOOP
                            PERFORM muster.append_event(WRITER, 1, 7, nr - 1, nr, false, 'x');
                            PERFORM muster.write_state(WRITER, 'A|1', 7, nr, 1, 1, 'x');
                            INSERT INTO muster.pending (type, keys, nrs, slices) VALUES ('B', '{0}', '{1}', '{0}');
                            COMMIT;
                            PERFORM muster.advance_log('{}', '{}', '{}');
                            COMMIT;
                        END LOOP; END $$""".formatted(nextNr, nextNr + 99));
                nextNr += 100;
            }
            client.run("SELECT muster.delete_events(WRITER, '{1}', '{7}', '{0}', '{%d}', 9999)".formatted(nextNr - 1));

            assertNoGrowth(before);
            assertThat(client.value("SELECT last_nr, revision FROM muster.entity, muster.state"))
                    .isEqualTo((nextNr - 1) + " " + (nextNr - 1));
        }
    }

    private void addManyEntities() {
        client.run("""
                INSERT INTO muster.entity (epoch, owner, slice, id)
                SELECT 1, 1, 1, ('A|0' || n)::bytea FROM generate_series(1, 20000) n;
                INSERT INTO muster.event SELECT key, 1, true, 'x' FROM muster.entity WHERE owner = 1;
                INSERT INTO muster.snapshot SELECT id, 1, 1, 'x' FROM muster.entity WHERE owner = 1;
                INSERT INTO muster.state (epoch, owner, id) SELECT 1, 1, id FROM muster.entity WHERE owner = 1""");
    }

    /** Takes the better of two rounds, because a write that fills a page checks the unique indexes. */
    private void assertNoGrowth(Map<String, Long> before) {
        Map<String, Long> after = measure();
        measure().forEach((call, pages) -> after.merge(call, pages, Math::min));
        assertThat(after)
                .allSatisfy((call, pages) -> assertThat(pages).as(call).isLessThan(before.get(call) + TOLERANCE));
    }

    private Map<String, Long> measure() {
        Map<String, Long> pages = new LinkedHashMap<>();
        for (String call : CALLS) {
            pages.put(call, client.pagesOf("SELECT * FROM muster." + call.replace("NR", Long.toString(nextNr))));
        }
        nextNr += 3;
        return pages;
    }
}
