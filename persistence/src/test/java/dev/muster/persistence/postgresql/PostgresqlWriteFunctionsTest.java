package dev.muster.persistence.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls the functions that create a row with its first write, and those that log the changes of states. */
@Tag("extended")
class PostgresqlWriteFunctionsTest {
    private static final String NO_WAKEUP = "NULL, NULL, NULL, NULL";

    /** An entry for the journal with the key 1, from its owner and from a writer that has lost its fence. */
    private static final String WAKEUP = "1, 5, 0, 'wake'";

    private static final String FENCED_WAKEUP = "1, 4, 0, 'wake'";

    private static final String EVENTS = "SELECT key, nr, encode(body, 'escape') FROM muster.event ORDER BY key, nr";
    private static final String CHANGES =
            "SELECT encode(id, 'escape'), revision, is_deleted FROM muster.state_log ORDER BY position";

    private SqlClient client;

    @BeforeEach
    void connect() {
        client = SqlClient.onNewStore();
        client.run("INSERT INTO muster.entity (id, epoch, owner, slice) VALUES ('$schedule', 1, 5, 0)");
    }

    @AfterEach
    void disconnect() {
        if (client != null) {
            client.close();
        }
    }

    @Test
    void a_state_is_created_with_its_fence_and_wakeup_once() {
        assertThat(createState("A|1", 7, WAKEUP)).isEqualTo("t");
        assertThat(createState("A|1", 7, WAKEUP)).isEqualTo("t");

        assertThat(client.run(EVENTS)).containsExactly("1 1 wake");
        assertThat(client.value("SELECT muster.write_state(WRITER, 'A|1', 7, 2, 1, 0, 'b')"))
                .isEqualTo("t");
    }

    @Test
    void a_journal_is_created_with_its_fence_and_wakeup_once() {
        assertThat(createJournal(7, WAKEUP)).isEqualTo("2");
        assertThat(createJournal(7, WAKEUP)).isEqualTo("2");

        assertThat(client.run(EVENTS)).containsExactly("1 1 wake", "2 1 by7", "2 2 reply");
        assertThat(client.run("SELECT keys, nrs, slices FROM muster.pending")).containsExactly("{2} {1} {9}");
        assertThat(client.value("SELECT muster.append_event(WRITER, 2, 7, 2, 3, true, 'b')"))
                .isEqualTo("t");
    }

    @Test
    void creating_what_exists_has_no_effect() {
        createState("A|1", 7, NO_WAKEUP);
        createJournal(7, NO_WAKEUP);

        assertThat(createState("A|1", 8, WAKEUP)).isEqualTo("f");
        assertThat(createJournal(8, WAKEUP)).isEqualTo("null");

        assertThat(client.run(EVENTS)).containsExactly("2 1 by7", "2 2 reply");
        assertThat(client.run("SELECT owner FROM muster.state")).containsExactly("7");
    }

    @Test
    void nothing_is_created_if_the_wakeup_is_rejected() {
        assertThat(createState("A|1", 7, FENCED_WAKEUP)).isEqualTo("f");
        assertThat(createJournal(7, FENCED_WAKEUP)).isEqualTo("null");

        assertThat(client.run("SELECT id FROM muster.state UNION SELECT id FROM muster.entity WHERE key > 1"))
                .isEmpty();
    }

    @Test
    void accepted_changes_of_registered_types_are_logged_in_order() {
        client.run("INSERT INTO muster.logged_state_type VALUES ('A')");

        createState("A|1", 7, NO_WAKEUP);
        createState("AB|1", 7, NO_WAKEUP);
        client.run("SELECT muster.write_state(WRITER, 'A|1', 7, 2, 1, 0, 'b')");
        client.run("SELECT muster.write_state(WRITER, 'A|1', 8, 3, 1, 0, 'fenced')");
        client.run("SELECT muster.write_states(WRITER, '{A|1,AB|1,A,A|2}', '{7,7,0,8}', '{3,2,1,1}', '{1,1,1,1}', 0,"
                + " '{\"\",b,untyped,fenced}')");
        client.advanceLog();

        assertThat(client.run(CHANGES)).containsExactly("A|1 1 f", "A|1 2 f", "A|1 3 t");
        assertThat(client.run("SELECT position FROM muster.log")).isEmpty();
    }

    @Test
    void a_write_that_has_missed_the_registration_can_be_awaited() {
        try (SqlClient early = new SqlClient(client.url)) {
            early.run("BEGIN");
            early.run("SELECT muster.write_states(WRITER, '{A|1}', '{0}', '{1}', '{1}', 0, '{a}')");
            String writers = "SELECT cardinality(muster.writers_of('muster.state'))";

            client.run("INSERT INTO muster.logged_state_type VALUES ('A')");

            assertThat(client.number(writers)).isOne();
            early.run("COMMIT");
            assertThat(client.number(writers)).isZero();
        }
    }

    @Test
    void pruning_removes_the_oldest_changes_of_one_type_and_records_how_far() {
        client.run("INSERT INTO muster.logged_state_type VALUES ('A'), ('B')");
        for (String id : new String[] {"B|1", "A|1", "A|2", "A|3"}) {
            createState(id, 7, NO_WAKEUP);
        }
        client.advanceLog();

        assertThat(client.number("SELECT muster.prune_state_log('A', now() - interval '1 day', 2)"))
                .isZero();
        assertThat(client.number("SELECT muster.prune_state_log('A', 'infinity', 2)"))
                .isEqualTo(2);

        assertThat(client.run(CHANGES)).containsExactly("B|1 1 f", "A|3 1 f");
        assertThat(client.run("SELECT pruned_to FROM muster.logged_state_type ORDER BY type"))
                .containsExactly("3", "0");
    }

    private String createState(String id, long owner, String wakeup) {
        return client.value("SELECT muster.create_state(WRITER, '{}', '{}', '%s', %d, %d, 0, 'a', %s)"
                .formatted(id, owner, owner, wakeup));
    }

    private String createJournal(long owner, String wakeup) {
        return client.value(
                "SELECT muster.create_journal(WRITER, '{}', '{}', 'A|1', 'A', 9, %d, '{1,2}', '{t,f}', '{by%d,reply}', %s)"
                        .formatted(owner, owner, wakeup));
    }
}
