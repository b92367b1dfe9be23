package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.ConsumerTarget.BatchOutcome;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

class SqlTargetTest {
    private static final ShareId PART = new ShareId("orders|Order", 3);
    private static final BatchControl UNLIMITED = new BatchControl(() -> false);

    private final List<String> written = new ArrayList<>();
    private final SQLiteDataSource database = new SQLiteDataSource();
    private SqlTarget<String> one;
    private SqlTarget<String> another;

    @BeforeEach
    void open(@TempDir Path folder) {
        database.setUrl("jdbc:sqlite:" + folder.resolve("views.db"));
        Sql<String> sql = Sql.in(database, (event, connection) -> {
            if (event.event().equals("bad")) {
                throw new SQLException("no such order");
            }
            if (event.event().equals("error")) {
                throw new NoClassDefFoundError("org/example/Mapper");
            }
            if (event.event().equals("orphan")) {
                try (Statement statement = connection.createStatement()) {
                    statement.execute("INSERT INTO child VALUES (17)");
                }
            }
            written.add(event.event());
        });
        one = new SqlTarget<>(Runnable::run, sql);
        another = new SqlTarget<>(Runnable::run, sql);
    }

    @Test
    void only_one_of_two_nodes_running_the_same_share_writes() {
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));
        assertThat(get(another.readStartOffset(PART, EventOffset.START, UNLIMITED)))
                .isEqualTo(start);

        assertThat(get(one.handleBatch(batch(start, 1, "a", "b"))).failure()).isNull();
        BatchOutcome late = get(another.handleBatch(batch(start, 1, "a", "b", "c")));

        assertThat(late.newOffset()).isNull();
        assertThat(late.failure()).hasMessageContaining("another node has written");
        assertThat(written).containsExactly("a", "b");
        assertThat(get(another.readStartOffset(PART, EventOffset.START, UNLIMITED)))
                .isEqualTo(new EventOffset("2"));
    }

    @Test
    void an_event_that_the_log_delivers_twice_is_written_once() {
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));
        get(one.handleBatch(batch(start, 1, "a", "b")));

        get(one.handleBatch(batch(new EventOffset("2"), 2, "b", "c")));

        assertThat(written).containsExactly("a", "b", "c");
    }

    @Test
    void events_before_one_that_fails_are_stored() {
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));

        BatchOutcome batchOutcome = get(one.handleBatch(batch(start, 1, "a", "b", "bad", "d")));

        assertThat(batchOutcome.newOffset()).isEqualTo(new EventOffset("2"));
        assertThat(batchOutcome.failure()).hasMessage("no such order");
        assertThat(get(one.readStartOffset(PART, EventOffset.START, UNLIMITED))).isEqualTo(new EventOffset("2"));
    }

    @Test
    void events_before_one_that_throws_an_error_are_stored() {
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));

        BatchOutcome batchOutcome = get(one.handleBatch(batch(start, 1, "a", "error")));

        assertThat(batchOutcome.handledCount()).isEqualTo(1);
        assertThat(batchOutcome.failure()).isInstanceOf(NoClassDefFoundError.class);
        assertThat(get(one.readStartOffset(PART, EventOffset.START, UNLIMITED))).isEqualTo(new EventOffset("1"));
    }

    @Test
    void a_pause_commits_the_events_so_far_and_starts_no_other() {
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));

        BatchOutcome batchOutcome = get(one.handleBatch(batch(start, 1, "a", "last before the pause", "c")));

        assertThat(batchOutcome).isEqualTo(new BatchOutcome(2, new EventOffset("2"), null));
        assertThat(written).containsExactly("a", "last before the pause");
        assertThat(get(one.readStartOffset(PART, EventOffset.START, UNLIMITED))).isEqualTo(new EventOffset("2"));
    }

    @Test
    void a_failed_commit_is_traced_to_the_event_that_causes_it() throws SQLException {
        database.setEnforceForeignKeys(true);
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE parent (id INTEGER PRIMARY KEY)");
            statement.execute("CREATE TABLE child (id INTEGER REFERENCES parent DEFERRABLE INITIALLY DEFERRED)");
        }
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));

        BatchOutcome first = get(one.handleBatch(batch(start, 1, "a", "b", "orphan", "d")));
        BatchOutcome second = get(one.handleBatch(batch(new EventOffset("2"), 3, "orphan", "d")));

        assertThat(first.newOffset()).isEqualTo(new EventOffset("2"));
        assertThat(first.handledCount()).isEqualTo(2);
        assertThat(first.failure()).hasMessageContaining("FOREIGN KEY");
        assertThat(second.handledCount()).isZero();
        assertThat(second.failure()).hasMessageContaining("FOREIGN KEY");
    }

    @Test
    void a_failed_rollback_does_not_commit_the_offset() {
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));
        SQLiteDataSource withoutRollback = new SQLiteDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                Connection real = database.getConnection();
                return (Connection) Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                            if (method.getName().equals("rollback")) {
                                throw new SQLException("rollback failed");
                            }
                            return method.invoke(real, arguments);
                        });
            }
        };
        SqlTarget<String> failing = new SqlTarget<>(Runnable::run, Sql.in(withoutRollback, (event, connection) -> {
            throw new SQLException("no such order");
        }));

        assertThat(get(failing.handleBatch(batch(start, 1, "a"))).failure()).hasMessage("no such order");

        assertThat(get(one.readStartOffset(PART, EventOffset.START, UNLIMITED))).isEqualTo(start);
    }

    @Test
    void a_consumer_starts_from_the_beginning_after_its_run_is_ended() {
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));
        get(one.handleBatch(batch(start, 1, "a")));

        get(another.endRun(PART.consumerKey()));

        assertThat(get(one.readStartOffset(PART, EventOffset.START, UNLIMITED))).isEqualTo(EventOffset.START);
        get(one.handleBatch(batch(start, 1, "a")));
        assertThat(written).containsExactly("a", "a");
    }

    @Test
    void entity_ids_that_the_collation_equates_are_tracked_separately() throws SQLException {
        ignoreCase();
        EventOffset start = get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));

        get(one.handleBatch(batch("Order|Ann", start, 1, "A1", "A2")));
        get(one.handleBatch(batch("Order|ann", new EventOffset("2"), 1, "a1", "a2", "a3")));
        get(one.handleBatch(batch("Order|Ann", new EventOffset("3"), 2, "A2", "A3")));
        get(one.handleBatch(batch("Order|ann", new EventOffset("3"), 3, "a3", "a4")));

        assertThat(written).containsExactly("A1", "A2", "a1", "a2", "a3", "A3", "a4");
    }

    @Test
    void a_consumer_name_that_collides_under_the_collation_fails_and_changes_nothing() throws SQLException {
        ignoreCase();
        get(one.handleBatch(batch(get(one.readStartOffset(PART, EventOffset.START, UNLIMITED)), 1, "a")));
        ShareId other = new ShareId("Orders|Order", PART.index());

        assertThatThrownBy(() -> get(another.readStartOffset(other, EventOffset.START, UNLIMITED)))
                .hasMessageContaining("[Orders|Order] and [orders|Order] as the same");
        assertThatThrownBy(() -> get(another.endRun(other.consumerKey()))).hasMessageContaining("as the same");

        assertThat(get(one.readStartOffset(PART, EventOffset.START, UNLIMITED))).isEqualTo(new EventOffset("1"));
    }

    @Test
    void the_kit_reports_a_database_that_cannot_be_opened(@TempDir Path folder) {
        database.setUrl("jdbc:sqlite:" + folder.resolve("missing/views.db"));
        var kit = ConsumerKit.of(Order.class, Sql.in(database, (event, connection) -> {}));

        assertThatThrownBy(kit::restart)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("failed to read its offset")
                .hasRootCauseInstanceOf(SQLException.class);
    }

    @Test
    void an_offset_with_a_missing_chunk_is_rejected() throws SQLException {
        get(one.readStartOffset(PART, EventOffset.START, UNLIMITED));
        get(one.replaceOffset(PART, EventOffset.START, new EventOffset("7".repeat(3200)), UNLIMITED));
        try (Connection connection = database.getConnection()) {
            SqlConsumerContract.execute(connection, "DELETE FROM muster_consumer WHERE share = 2003");
        }

        assertThatThrownBy(() -> get(one.readStartOffset(PART, EventOffset.START, UNLIMITED)))
                .hasMessageContaining("are incomplete");
    }

    /** Creates the tables with a case-insensitive collation, which is the default in MySQL and SQL Server. */
    private void ignoreCase() throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE muster_consumer (consumer TEXT COLLATE NOCASE, share INTEGER,"
                    + " log_offset TEXT, PRIMARY KEY (consumer, share))");
            statement.execute("CREATE TABLE muster_consumed (consumer TEXT COLLATE NOCASE, entity TEXT COLLATE NOCASE,"
                    + " sequence_nr BIGINT, PRIMARY KEY (consumer, entity))");
        }
    }

    private EventBatch<String> batch(EventOffset from, long firstNr, String... events) {
        return batch("Order|17", from, firstNr, events);
    }

    /** Returns a batch of one entity's events, each with its sequence number as its offset. */
    private EventBatch<String> batch(String entity, EventOffset from, long firstNr, String... events) {
        return new EventBatch<>(
                PART,
                1,
                ShareLayout.RANGES,
                from,
                LongStream.range(0, events.length)
                        .mapToObj(index -> new EntityEvent<>(
                                entity,
                                firstNr + index,
                                Instant.EPOCH,
                                new EventOffset(Long.toString(firstNr + index)),
                                events[(int) index]))
                        .toList(),
                new BatchControl(() -> written.contains("last before the pause")));
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
