package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.sqlite.EventTable.EventFence;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.ProgressHandler;

class PagedEventReaderTest {
    private static final String ID = "Till|north";
    private static final int PAGE_SIZE = 100;
    private static final long EPOCH = 1;

    private static ActorSystem system;
    private static Serialization serialization;

    @TempDir
    Path folder;

    private final PagedEventReader reader = new PagedEventReader();
    private JournalConnection db;
    private long thousandsOfSteps;

    @BeforeAll
    static void start() {
        system = ActorSystem.create("paged");
        serialization = SerializationExtension.get(system);
    }

    @AfterAll
    static void stop() {
        system.terminate();
    }

    @BeforeEach
    void open() throws SQLException {
        db = JournalConnection.open(SqliteSettings.of(folder.resolve("journal.db")));
        db.update("INSERT INTO entity VALUES (1, ?, 0, ?, 0, 0)", ID, EPOCH);
    }

    @AfterEach
    void close() throws SQLException {
        db.close();
    }

    @Test
    void ten_times_the_events_take_about_ten_times_the_steps() throws SQLException {
        ProgressHandler.setHandler(db.jdbc(), 1000, new ProgressHandler() {
            @Override
            protected int progress() {
                thousandsOfSteps++;
                return 0;
            }
        });

        long small = countStepsToCatchUp(2000);
        long large = countStepsToCatchUp(20_000);

        assertThat(large).isBetween(small * 5, small * 13);
    }

    @Test
    void a_reader_continues_into_events_that_were_written_after_its_first_page() throws SQLException {
        writeUpTo(1000);
        readPageAfter(0);

        writeUpTo(3000);

        assertThat(readAllAfter(PAGE_SIZE)).isEqualTo(numbers(PAGE_SIZE + 1, 3000));
    }

    @Test
    void a_reader_skips_events_that_were_deleted_after_its_first_page() throws SQLException {
        writeUpTo(3000);
        readPageAfter(0);

        assertThat(EventTable.deleteBatchAndCheckIfDone(db, ID, EPOCH, EventTable.planDeletion(db, ID, 900)))
                .isTrue();

        assertThat(readAllAfter(PAGE_SIZE)).isEqualTo(numbers(901, 3000));
    }

    @Test
    void an_unfinished_erasure_hides_the_rows_that_it_has_not_removed() throws SQLException {
        writeUpTo(3000);
        readPageAfter(0);

        EventTable.DeletionPlan plan = EventTable.planDeletion(db, ID, JournalGenerations.SPAN);
        EventTable.advanceSequenceNr(db, ID, new EventFence(EPOCH, 0), JournalGenerations.SPAN);
        assertThat(EventTable.deleteBatchAndCheckIfDone(db, ID, EPOCH, plan)).isFalse();

        assertThat(readAllAfter(PAGE_SIZE)).isEmpty();
    }

    private long countStepsToCatchUp(int eventCount) throws SQLException {
        writeUpTo(eventCount);
        thousandsOfSteps = 0;
        assertThat(readAllAfter(0)).isEqualTo(numbers(1, eventCount));
        return thousandsOfSteps;
    }

    private void writeUpTo(long last) throws SQLException {
        db.update("""
                WITH RECURSIVE number (n) AS (
                    SELECT last_ordinal + 1 FROM entity UNION ALL SELECT n + 1 FROM number WHERE n < ?1)
                INSERT INTO event SELECT n, n - 1, 1, n, 0, '', '', ?2, '', x'00', NULL, NULL, NULL FROM number""", last, serialization.findSerializerFor(new byte[0]).identifier());
        db.update("UPDATE entity SET last_ordinal = ?1, last_sequence_nr = ?1", last);
    }

    private List<Long> readAllAfter(long position) throws SQLException {
        List<Long> all = new ArrayList<>();
        for (List<Long> page = readPageAfter(position);
                !page.isEmpty();
                page = readPageAfter(all.get(all.size() - 1))) {
            all.addAll(page);
        }
        return all;
    }

    private List<Long> readPageAfter(long position) throws SQLException {
        List<Long> page = new ArrayList<>();
        reader.read(db, serialization, ID, position + 1, Long.MAX_VALUE, event -> {
            if (page.size() == PAGE_SIZE) {
                throw new CancellationException("the page is full");
            }
            page.add(event.sequenceNr());
        });
        return page;
    }

    private static List<Long> numbers(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed().toList();
    }
}
