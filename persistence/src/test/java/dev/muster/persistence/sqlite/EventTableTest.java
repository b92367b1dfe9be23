package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.store.BookkeepingEntries;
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

    private JournalConnection db;

    @BeforeEach
    void write_5000_events() throws SQLException {
        db = JournalConnection.open(SqliteSettings.of(folder.resolve("journal.db")));
        db.update("INSERT INTO entity VALUES (1, ?, 0, ?, 5000, 5000)", ID, EPOCH);
        db.update("""
                WITH RECURSIVE number (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM number WHERE n < 5000)
                INSERT INTO event SELECT n, n - 1, 1, n, 0, '', '', 1, '', 'event', NULL, NULL, NULL FROM number""");
    }

    @AfterEach
    void close() throws SQLException {
        db.close();
    }

    @Test
    void events_are_deleted_in_batches_and_all_are_hidden_after_the_first_batch() throws SQLException {
        boolean isDone = EventTable.deleteBatchAndCheckIfDone(db, ID, EPOCH, EventTable.planDeletion(db, ID, 4000));

        assertThat(isDone).isFalse();
        assertThat(events()).isBetween(4000L, 4999L);
        assertThat(EventTable.findLastOrdinalUpTo(db, ID, 2000)).isZero();
    }

    @Test
    void a_deletion_also_removes_the_rows_left_by_an_interrupted_one() throws SQLException {
        EventTable.deleteBatchAndCheckIfDone(db, ID, EPOCH, EventTable.planDeletion(db, ID, 4000));
        EventTable.DeletionPlan last = EventTable.planDeletion(db, ID, 4900);

        int portions = 1;
        while (!EventTable.deleteBatchAndCheckIfDone(db, ID, EPOCH, last)) {
            portions++;
        }

        assertThat(portions).isEqualTo(4);
        assertThat(events()).as("the last deleted one and those after it").isEqualTo(101);
    }

    @Test
    void a_long_run_of_bookkeeping_is_deleted_in_batches_and_leaves_two_tombstones() throws SQLException {
        db.update("UPDATE event SET serializer_id = ? WHERE ordinal > 1500", BookkeepingEntries.SERIALIZER_ID);
        EventTable.DeletionPlan plan = EventTable.planDeletion(db, ID, 4900);

        int portions = 1;
        while (!EventTable.deleteBatchAndCheckIfDone(db, ID, EPOCH, plan)) {
            portions++;
        }

        assertThat(plan).isEqualTo(new EventTable.DeletionPlan(4900, 1500));
        assertThat(portions).isEqualTo(4);
        assertThat(events()).isEqualTo(102);
        assertThat(db.queryLong("SELECT count(*) FROM event WHERE payload IS NULL"))
                .isEqualTo(2);
    }

    private long events() throws SQLException {
        return db.queryLong("SELECT count(*) FROM event");
    }
}
