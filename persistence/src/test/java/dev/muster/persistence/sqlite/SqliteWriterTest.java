package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.FencedException;
import dev.muster.persistence.StoreFault;
import dev.muster.persistence.StoreFault.Kind;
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

/** The writer is started only after work has been queued, so that all of it is one batch. */
class SqliteWriterTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    Path folder;

    private SqliteSettings settings;
    private PinnedFile file;
    private Condition condition;
    private SqliteWriter writer;

    @BeforeEach
    void create() {
        settings = SqliteSettings.of(folder.resolve("journal.db")).withBusyTimeout(Duration.ofMillis(300));
        file = new PinnedFile(settings);
        condition = new Condition();
        writer = new SqliteWriter(settings, file, condition);
    }

    @AfterEach
    void close() {
        writer.close();
        file.close();
    }

    @Test
    void one_that_fails_takes_back_its_own_changes_and_nothing_else() throws SQLException {
        CompletableFuture<Integer> before = writer.submit(statements -> entity(statements, "before"));
        CompletableFuture<Integer> failing = writer.submit(statements -> {
            entity(statements, "failing");
            throw new FencedException("failing", 1, 2);
        });
        CompletableFuture<Integer> duplicate = writer.submit(statements -> entity(statements, "before"));
        CompletableFuture<Integer> after = writer.submit(statements -> entity(statements, "after"));

        writer.start();

        assertThat(before.join()).isEqualTo(1);
        assertThat(after.join()).isEqualTo(1);
        assertThatThrownBy(failing::join).hasCauseInstanceOf(FencedException.class);
        assertThatThrownBy(duplicate::join).hasCauseInstanceOf(SQLException.class);
        assertThat(entities()).isEqualTo(2);
    }

    @Test
    void all_of_a_batch_fail_when_its_transaction_is_gone_and_the_next_is_written() throws SQLException {
        CompletableFuture<Integer> before = writer.submit(statements -> entity(statements, "before"));
        CompletableFuture<Integer> breaking = writer.submit(statements -> {
            statements.execute("ROLLBACK");
            throw new SQLException("disk I/O error");
        });

        writer.start();

        assertThatThrownBy(before::join).hasRootCauseMessage("disk I/O error");
        assertThatThrownBy(breaking::join).hasRootCauseMessage("disk I/O error");
        assertThat(writer.submit(statements -> entity(statements, "after")).join())
                .isEqualTo(1);
        assertThat(entities()).isEqualTo(1);
    }

    @Test
    void of_many_batches_that_wait_for_a_lock_none_waits_for_the_ones_before_it() throws SQLException {
        SqliteSettings oneByOne = new SqliteSettings(
                settings.file(), Synchronous.NORMAL, 100, 1, Duration.ofMillis(500), settings.readers());
        SqliteWriter slow = new SqliteWriter(oneByOne, file, condition);
        slow.start();
        slow.submit(statements -> entity(statements, "opened")).join();
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            long beginNanos = System.nanoTime();

            List<CompletableFuture<Integer>> locked = IntStream.range(0, 40)
                    .mapToObj(id -> slow.submit(statements -> entity(statements, "e" + id)))
                    .toList();

            locked.forEach(write -> assertThatThrownBy(write::join).hasMessageContaining("is locked by process"));
            assertThat(Duration.ofNanos(System.nanoTime() - beginNanos))
                    .as("one after the other they would take 20 s")
                    .isLessThan(Duration.ofSeconds(18));
        }
        slow.close();
    }

    @Test
    @Tag("slow")
    void of_a_batch_that_waits_for_a_lock_only_those_fail_whose_own_time_is_up() throws Exception {
        SqliteWriter patient = new SqliteWriter(settings.withBusyTimeout(Duration.ofSeconds(3)), file, condition);
        assertThat(entities()).isZero();
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            long beginNanos = System.nanoTime();
            CompletableFuture<Integer> first = patient.submit(statements -> entity(statements, "first"));
            CompletableFuture<Boolean> released = first.handle((written, locked) -> isReleased(statement));
            await().until(() ->
                    System.nanoTime() - beginNanos > Duration.ofMillis(2_500).toNanos());
            CompletableFuture<Integer> late = patient.submit(statements -> entity(statements, "late"));

            patient.start();

            assertThatThrownBy(first::join).hasMessageContaining("is locked by process");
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
    void a_log_that_could_not_be_copied_into_the_file_for_long_is_as_soon_as_it_can() throws Exception {
        Path log = Path.of(settings.file() + "-wal");
        writer.start();
        writer.submit(statements -> entity(statements, "first")).join();
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN");
            statement.executeQuery("SELECT count(*) FROM entity").close();
            for (int i = 0; i < 70; i++) {
                String large = i + "x".repeat(1 << 20);
                writer.submit(statements -> entity(statements, large)).join();
            }
            assertThat(log).satisfies(path -> assertThat(Files.size(path)).isGreaterThan(64 << 20));
            statement.execute("COMMIT");
        }

        for (int i = 0; i < 20; i++) {
            String large = i + "y".repeat(1 << 20);
            writer.submit(statements -> entity(statements, large)).join();
        }

        await().atMost(PATIENCE).untilAsserted(() -> assertThat(Files.size(log)).isLessThanOrEqualTo(64 << 20));
    }

    @Test
    void a_full_disk_fails_the_write_and_is_looked_at_until_it_has_room() throws SQLException {
        writer.start();
        writer.submit(statements -> {
                    long pages = statements.number("SELECT page_count FROM pragma_page_count");
                    statements.execute("PRAGMA max_page_count = " + pages);
                    return entity(statements, "before");
                })
                .join();

        CompletableFuture<Integer> large = writer.submit(statements -> entity(statements, "x".repeat(100_000)));

        assertThatThrownBy(large::join).hasMessageContaining("cannot grow because the disk is full; free some space.");
        assertThat(condition.fault()).get().returns(Kind.FULL, StoreFault::kind);
        await().atMost(PATIENCE).until(() -> condition.fault().isEmpty());
        assertThat(entities()).isEqualTo(1);
    }

    @Test
    void a_full_queue_refuses_at_once() {
        SqliteWriter small = new SqliteWriter(settings.withQueueWrites(1), file, new Condition());
        CompletableFuture<Integer> first = small.submit(statements -> entity(statements, "first"));

        CompletableFuture<Integer> second = small.submit(statements -> entity(statements, "second"));

        assertThatThrownBy(second::join)
                .isInstanceOf(CompletionException.class)
                .hasMessageContaining("is overloaded: 1 writes are waiting already");
        small.start();
        assertThat(first.join()).isEqualTo(1);
        small.close();
    }

    @Test
    void a_lock_that_lasts_fails_the_write_and_one_that_ends_does_not() throws SQLException {
        writer.start();
        writer.submit(statements -> entity(statements, "opened")).join();
        failWhileLocked();

        assertThat(writer.submit(statements -> entity(statements, "free")).join())
                .isEqualTo(1);
    }

    @Test
    void a_lock_that_another_process_keeps_costs_no_connection() throws SQLException {
        writer.start();
        writer.submit(statements -> {
                    statements.execute("PRAGMA cache_size = 77");
                    return entity(statements, "opened");
                })
                .join();
        failWhileLocked();

        assertThat(writer.submit(statements -> statements.number("PRAGMA cache_size"))
                        .join())
                .isEqualTo(77);
    }

    @Test
    void a_lock_that_a_statement_finds_is_not_looked_at_without_a_pause() {
        AtomicInteger attempts = new AtomicInteger();
        CompletableFuture<Integer> locked = writer.submit(statements -> {
            attempts.incrementAndGet();
            throw new SQLException("planted", null, SQLiteErrorCode.SQLITE_LOCKED.code);
        });

        writer.start();

        assertThatThrownBy(locked::join).hasRootCauseMessage("planted");
        assertThat(attempts).hasValueBetween(1, 40);
    }

    /** By its own numbers for them; that FULL waits for the disk with each commit, it promises. */
    @ParameterizedTest
    @CsvSource({"OFF, 0", "NORMAL, 1", "FULL, 2"})
    void sqlite_is_told_what_writes_are_to_survive(Synchronous synchronous, long number) throws SQLException {
        try (Statements statements = Statements.open(settings.withSynchronous(synchronous))) {
            assertThat(statements.number("PRAGMA synchronous")).isEqualTo(number);
        }
    }

    @Test
    void what_was_queued_is_written_before_it_closes_and_nothing_after() throws SQLException {
        CompletableFuture<Integer> queued = writer.submit(statements -> entity(statements, "queued"));
        writer.start();

        writer.close();

        assertThat(queued).isCompletedWithValue(1);
        assertThat(entities()).isEqualTo(1);
        assertThatThrownBy(() -> writer.submit(statements -> 1).join()).hasMessageContaining("is closed");
    }

    private static int entity(Statements statements, String id) throws SQLException {
        return statements.update("INSERT INTO entity (persistence_id, slice, epoch) VALUES (?, 0, 1)", id);
    }

    private long entities() throws SQLException {
        try (Statements statements = Statements.open(settings)) {
            return statements.number("SELECT count(*) FROM entity");
        }
    }

    /** Another connection keeps the lock for longer than the busy timeout, and then lets it go. */
    private void failWhileLocked() throws SQLException {
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + settings.file());
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            CompletableFuture<Integer> locked = writer.submit(statements -> entity(statements, "locked"));
            assertThatThrownBy(locked::join).hasMessageContaining("is locked by process");
            statement.execute("ROLLBACK");
        }
    }
}
