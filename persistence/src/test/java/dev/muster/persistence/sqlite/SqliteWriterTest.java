package dev.muster.persistence.sqlite;

import static dev.muster.persistence.sqlite.LockMessages.LOCKED_BY_THIS_PROCESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreFault.Kind;
import dev.muster.persistence.sqlite.SqliteSettings.Synchronous;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.sqlite.SQLiteErrorCode;

/** Tests that need a single batch queue their tasks before they start the writer. */
@Tag("real-time")
@Tag("extended")
class SqliteWriterTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    Path folder;

    private SqliteSettings settings;
    private PinnedFile file;
    private SqliteFaultTracker faultTracker;
    private SqliteWriter writer;

    @BeforeEach
    void create() {
        settings = SqliteSettings.of(folder.resolve("journal.db")).withBusyTimeout(Duration.ofMillis(300));
        file = new PinnedFile(settings);
        faultTracker = new SqliteFaultTracker();
        writer = new SqliteWriter(settings, file, faultTracker, NodeThreads.standalone("test"));
    }

    @AfterEach
    void close() {
        writer.close();
        file.close();
    }

    @Test
    void a_failing_task_rolls_back_only_its_own_changes() throws SQLException {
        CompletableFuture<Integer> before = writer.submit(db -> entity(db, "before"));
        CompletableFuture<Integer> failing = writer.submit(db -> {
            entity(db, "failing");
            throw new FencedException("failing", 1, 2);
        });
        CompletableFuture<Integer> duplicate = writer.submit(db -> entity(db, "before"));
        CompletableFuture<Integer> after = writer.submit(db -> entity(db, "after"));

        writer.start();

        assertThat(before.join()).isEqualTo(1);
        assertThat(after.join()).isEqualTo(1);
        assertThatThrownBy(failing::join).hasCauseInstanceOf(FencedException.class);
        assertThatThrownBy(duplicate::join).hasCauseInstanceOf(SQLException.class);
        assertThat(entities()).isEqualTo(2);
    }

    @Test
    void a_failed_transaction_fails_its_whole_batch_but_not_the_next() throws SQLException {
        CompletableFuture<Integer> before = writer.submit(db -> entity(db, "before"));
        CompletableFuture<Integer> breaking = writer.submit(db -> {
            db.execute("ROLLBACK");
            throw new SQLException("disk I/O error");
        });

        writer.start();

        assertThatThrownBy(before::join).hasRootCauseMessage("disk I/O error");
        assertThatThrownBy(breaking::join).hasRootCauseMessage("disk I/O error");
        assertThat(writer.submit(db -> entity(db, "after")).join()).isEqualTo(1);
        assertThat(entities()).isEqualTo(1);
    }

    @Test
    void lock_timeouts_of_queued_batches_do_not_add_up() throws SQLException {
        SqliteSettings oneByOne = new SqliteSettings(
                settings.file(), Synchronous.NORMAL, 100, 1, Duration.ofMillis(500), settings.readers());
        SqliteWriter slow = new SqliteWriter(oneByOne, file, faultTracker, NodeThreads.standalone("test"));
        slow.start();
        slow.submit(db -> entity(db, "opened")).join();
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            long beginNanos = System.nanoTime();

            List<CompletableFuture<Integer>> locked = IntStream.range(0, 40)
                    .mapToObj(id -> slow.submit(db -> entity(db, "e" + id)))
                    .toList();

            locked.forEach(write -> assertThatThrownBy(write::join).hasMessageContaining(LOCKED_BY_THIS_PROCESS));
            assertThat(Duration.ofNanos(System.nanoTime() - beginNanos))
                    .as("one after the other they would take 20 s")
                    .isLessThan(Duration.ofSeconds(18));
        }
        slow.close();
    }

    @Test
    @Tag("slow")
    void a_batch_waiting_for_a_lock_fails_only_the_tasks_past_their_deadline() throws Exception {
        SqliteWriter patient = new SqliteWriter(
                settings.withBusyTimeout(Duration.ofSeconds(3)), file, faultTracker, NodeThreads.standalone("test"));
        assertThat(entities()).isZero();
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            long beginNanos = System.nanoTime();
            CompletableFuture<Integer> first = patient.submit(db -> entity(db, "first"));
            CompletableFuture<Boolean> released = first.handle((written, locked) -> isReleased(statement));
            await().until(() ->
                    System.nanoTime() - beginNanos > Duration.ofMillis(2_500).toNanos());
            CompletableFuture<Integer> late = patient.submit(db -> entity(db, "late"));

            patient.start();

            assertThatThrownBy(first::join).hasMessageContaining(LOCKED_BY_THIS_PROCESS);
            assertThat(released.join()).isTrue();
            assertThat(late.join()).isEqualTo(1);
        }
        patient.close();
    }

    private static boolean isReleased(Statement locking) {
        try {
            locking.execute("ROLLBACK");
            return true;
        } catch (SQLException failed) {
            return false;
        }
    }

    @Test
    @Tag("slow")
    void a_long_blocked_checkpoint_runs_as_soon_as_it_can() throws Exception {
        Path log = Path.of(settings.file() + "-wal");
        writer.start();
        writer.submit(db -> entity(db, "first")).join();
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN");
            statement.executeQuery("SELECT count(*) FROM entity").close();
            for (int i = 0; i < 70; i++) {
                String large = i + "x".repeat(1 << 20);
                writer.submit(db -> entity(db, large)).join();
            }
            assertThat(log).satisfies(path -> assertThat(Files.size(path)).isGreaterThan(64 << 20));
            statement.execute("COMMIT");
        }

        for (int i = 0; i < 20; i++) {
            String large = i + "y".repeat(1 << 20);
            writer.submit(db -> entity(db, large)).join();
        }

        await().atMost(PATIENCE).untilAsserted(() -> assertThat(Files.size(log)).isLessThanOrEqualTo(64 << 20));
    }

    @Test
    void a_full_disk_fails_the_write_and_is_probed_until_it_has_room() throws SQLException {
        writer.start();
        writer.submit(db -> {
                    long pages = db.queryLong("SELECT page_count FROM pragma_page_count");
                    db.execute("PRAGMA max_page_count = " + pages);
                    return entity(db, "before");
                })
                .join();

        CompletableFuture<Integer> large = writer.submit(db -> entity(db, "x".repeat(100_000)));

        assertThatThrownBy(large::join).hasMessageContaining("cannot grow because the disk is full; free some space.");
        assertThat(faultTracker.fault()).get().returns(Kind.FULL, StoreFault::kind);
        await().atMost(PATIENCE).until(() -> faultTracker.fault().isEmpty());
        assertThat(entities()).isEqualTo(1);
    }

    @Test
    void only_a_trial_that_really_writes_ends_a_full_disk_even_while_other_commits_succeed() throws Exception {
        Path log = Path.of(settings.file() + "-wal");
        writer.start();
        writer.submit(db -> entity(db, "before")).join();

        CompletableFuture<Integer> full = writer.submit(db -> {
            throw new SQLException("planted", null, SQLiteErrorCode.SQLITE_FULL.code);
        });

        assertThatThrownBy(full::join).hasRootCauseMessage("planted");
        await().atMost(PATIENCE).until(() -> {
            writer.submit(db -> 0).join();
            return faultTracker.fault().isEmpty();
        });
        assertThat(Files.size(log)).isGreaterThan(SqliteWriter.TRIAL_BYTES);
        assertThat(writer.submit(db -> db.queryLong("SELECT count(*) FROM mark"))
                        .join())
                .isZero();
    }

    @Test
    void a_lock_does_not_let_an_ordinary_commit_end_an_earlier_full_disk() {
        writer.start();
        SqliteFaultTracker tracker = new SqliteFaultTracker();
        tracker.recordFailureAndCheckIfKindChanged(new SQLException("", null, SQLiteErrorCode.SQLITE_FULL.code));
        tracker.recordFailureAndCheckIfKindChanged(new SQLException("", null, SQLiteErrorCode.SQLITE_BUSY.code));

        assertThat(tracker.recordSuccessAndCheckIfFaultCleared(false)).isFalse();
        assertThat(tracker.recordSuccessAndCheckIfFaultCleared(true)).isTrue();
    }

    @Test
    void a_full_queue_rejects_a_write_immediately() {
        SqliteWriter small = new SqliteWriter(
                settings.withQueueWrites(1), file, new SqliteFaultTracker(), NodeThreads.standalone("test"));
        CompletableFuture<Integer> first = small.submit(db -> entity(db, "first"));

        CompletableFuture<Integer> second = small.submit(db -> entity(db, "second"));

        assertThatThrownBy(second::join)
                .isInstanceOf(CompletionException.class)
                .hasMessageContaining("is overloaded: 1 writes are waiting already");
        small.start();
        assertThat(first.join()).isEqualTo(1);
        small.close();
    }

    @Test
    void a_lock_fails_the_write_only_if_it_outlasts_the_busy_timeout() throws SQLException {
        writer.start();
        writer.submit(db -> entity(db, "opened")).join();
        failWhileLocked();

        assertThat(writer.submit(db -> entity(db, "free")).join()).isEqualTo(1);
    }

    @Test
    void waiting_for_the_lock_of_another_process_does_not_discard_the_connection() throws SQLException {
        writer.start();
        writer.submit(db -> {
                    db.execute("PRAGMA cache_size = 77");
                    return entity(db, "opened");
                })
                .join();
        failWhileLocked();

        assertThat(writer.submit(db -> db.queryLong("PRAGMA cache_size")).join())
                .isEqualTo(77);
    }

    @Test
    void a_lock_hit_inside_a_transaction_is_retried_with_a_backoff() {
        AtomicInteger attempts = new AtomicInteger();
        CompletableFuture<Integer> locked = writer.submit(db -> {
            attempts.incrementAndGet();
            throw new SQLException("planted", null, SQLiteErrorCode.SQLITE_LOCKED.code);
        });

        writer.start();

        assertThatThrownBy(locked::join).hasRootCauseMessage("planted");
        assertThat(attempts).hasValueBetween(1, 40);
    }

    @Test
    void by_default_every_commit_is_flushed_through_the_cache_of_the_drive() throws SQLException {
        try (JournalConnection db = JournalConnection.open(SqliteSettings.of(settings.file()))) {
            assertThat(db.queryLong("PRAGMA synchronous")).isEqualTo(2);
            assertThat(db.queryLong("PRAGMA fullfsync")).isOne();
        }
    }

    /**
     * Checks only SQLite's numeric value for each level, and relies on SQLite's guarantee that FULL syncs every commit.
     */
    @ParameterizedTest
    @CsvSource({"OFF, 0", "NORMAL, 1", "FULL, 2"})
    void the_synchronous_setting_is_passed_to_sqlite(Synchronous synchronous, long number) throws SQLException {
        try (JournalConnection db = JournalConnection.open(settings.withSynchronous(synchronous))) {
            assertThat(db.queryLong("PRAGMA synchronous")).isEqualTo(number);
        }
    }

    @Test
    void close_writes_the_queued_tasks_and_rejects_later_ones() throws SQLException {
        CompletableFuture<Integer> queued = writer.submit(db -> entity(db, "queued"));
        writer.start();

        writer.close();

        assertThat(queued).isCompletedWithValue(1);
        assertThat(entities()).isEqualTo(1);
        assertThatThrownBy(() -> writer.submit(db -> 1).join()).hasMessageContaining("is closed");
    }

    private static int entity(JournalConnection db, String id) throws SQLException {
        return db.update("INSERT INTO entity (persistence_id, slice, epoch) VALUES (?, 0, 1)", id);
    }

    private long entities() throws SQLException {
        try (JournalConnection db = JournalConnection.open(settings)) {
            return db.queryLong("SELECT count(*) FROM entity");
        }
    }

    /**
     * Asserts that a write fails while another connection holds the lock past the busy timeout, then releases the lock.
     */
    private void failWhileLocked() throws SQLException {
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            CompletableFuture<Integer> locked = writer.submit(db -> entity(db, "locked"));
            assertThatThrownBy(locked::join).hasMessageContaining(LOCKED_BY_THIS_PROCESS);
            statement.execute("ROLLBACK");
        }
    }
}
