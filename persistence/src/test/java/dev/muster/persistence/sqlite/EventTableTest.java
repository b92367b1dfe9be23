package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.plugin.Bookkeeping;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventTableTest {
    private static final String ID = "Till|north";
    private static final long EPOCH = 1;

    @TempDir
    Path folder;

    private Statements statements;

    @BeforeEach
    void write_5000_events() throws SQLException {
        statements = Statements.open(SqliteSettings.of(folder.resolve("journal.db")));
        statements.update("INSERT INTO entity VALUES (1, ?, 0, ?, 5000, 5000)", ID, EPOCH);
        statements.update("""
                WITH RECURSIVE number (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM number WHERE n < 5000)
                INSERT INTO event SELECT n, n - 1, 1, n, 0, '', '', 1, '', 'event', NULL, NULL, NULL FROM number""");
    }

    @AfterEach
    void close() throws SQLException {
        statements.close();
    }

    @Test
    void many_events_are_deleted_in_portions_and_none_of_them_counts_any_more_after_the_first() throws SQLException {
        boolean isDone = EventTable.delete(statements, ID, EPOCH, EventTable.planDeletion(statements, ID, 4000));

        assertThat(isDone).isFalse();
        assertThat(events()).isBetween(4000L, 4999L);
        assertThat(EventTable.ordinalOf(statements, ID, 2000)).isZero();
    }

    @Test
    void a_deletion_goes_on_with_what_one_before_it_has_left() throws SQLException {
        EventTable.delete(statements, ID, EPOCH, EventTable.planDeletion(statements, ID, 4000));
        EventTable.Deletion last = EventTable.planDeletion(statements, ID, 4900);

        int portions = 1;
        while (!EventTable.delete(statements, ID, EPOCH, last)) {
            portions++;
        }

        assertThat(portions).isEqualTo(4);
        assertThat(events()).as("the last deleted one and those after it").isEqualTo(101);
    }

    @Test
    void a_long_run_of_bookkeeping_is_deleted_in_portions_and_leaves_two_tombstones() throws SQLException {
        statements.update("UPDATE event SET serializer_id = ? WHERE ordinal > 1500", Bookkeeping.SERIALIZER_ID);
        EventTable.Deletion deletion = EventTable.planDeletion(statements, ID, 4900);

        int portions = 1;
        while (!EventTable.delete(statements, ID, EPOCH, deletion)) {
            portions++;
        }

        assertThat(deletion).isEqualTo(new EventTable.Deletion(4900, 1500));
        assertThat(portions).isEqualTo(4);
        assertThat(events()).isEqualTo(102);
        assertThat(statements.number("SELECT count(*) FROM event WHERE payload IS NULL"))
                .isEqualTo(2);
    }

    private long events() throws SQLException {
        return statements.number("SELECT count(*) FROM event");
    }
}
