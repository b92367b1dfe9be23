package dev.muster.runtime.consumer;

import static dev.muster.runtime.consumer.SqlConsumerContract.NEW_THREAD;
import static dev.muster.runtime.consumer.SqlConsumerContract.PART;
import static dev.muster.runtime.consumer.SqlConsumerContract.events;
import static dev.muster.runtime.consumer.SqlConsumerContract.execute;
import static dev.muster.runtime.consumer.SqlConsumerContract.handle;
import static dev.muster.runtime.consumer.SqlConsumerContract.open;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.consumer.ConsumerTarget.BatchOutcome;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests that sharing a transaction fails no event that would succeed alone. */
@Tag("extended")
@Tag("real-time")
class SqlConflictsTest {
    private static final int EVENTS_PER_SHARE = 50;

    private final PGSimpleDataSource database = new PGSimpleDataSource();

    @BeforeEach
    void createDatabase() throws SQLException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        database.setUrl(PostgresqlServer.shared().createDatabase());
        try (Connection connection = database.getConnection()) {
            execute(connection, "CREATE TABLE totals (product int PRIMARY KEY, sold int)");
        }
    }

    @Test
    void shares_on_two_nodes_that_keep_the_same_sums_write_their_whole_batches() throws SQLException {
        Sql<Integer> sql = Sql.in(database, SqlConflictsTest::addSale);
        List<SqlTarget<Integer>> nodes = List.of(new SqlTarget<>(NEW_THREAD, sql), new SqlTarget<>(NEW_THREAD, sql));
        open(nodes.get(0), PART);

        List<CompletableFuture<BatchOutcome>> outcomes = IntStream.range(0, ShareId.SHARE_COUNT)
                .mapToObj(share -> CompletableFuture.supplyAsync(
                        () -> handle(nodes.get(share % 2), new ShareId(PART.consumerKey(), share), salesOf(share)),
                        NEW_THREAD))
                .toList();

        assertThat(outcomes).extracting(CompletableFuture::join).allSatisfy(outcome -> {
            assertThat(outcome.failure()).isNull();
            assertThat(outcome.handledCount()).isEqualTo(EVENTS_PER_SHARE);
        });
        assertThat(queryNumber("SELECT sum(sold) FROM totals")).isEqualTo(ShareId.SHARE_COUNT * EVENTS_PER_SHARE);
    }

    @Test
    void a_writer_that_needs_a_transaction_of_its_own_does_not_fail() throws SQLException {
        SqlTarget<Integer> target = new SqlTarget<>(NEW_THREAD, Sql.in(database, (event, connection) -> {
            execute(connection, "CREATE TEMPORARY TABLE scratch (n int) ON COMMIT DROP");
            addSale(event, connection);
        }));

        BatchOutcome outcome = handle(target, PART, events(1, 2, 3));

        assertThat(outcome.failure()).isNull();
        assertThat(queryNumber("SELECT sum(sold) FROM totals")).isEqualTo(3);
    }

    @Test
    void events_without_conflicts_share_a_transaction() throws SQLException {
        handle(new SqlTarget<>(NEW_THREAD, Sql.in(database, SqlConflictsTest::addSale)), PART, events(1, 2, 3));

        assertThat(queryNumber("SELECT count(DISTINCT xmin::text) FROM totals")).isEqualTo(1);
    }

    @Test
    void a_conflict_that_does_not_end_is_reported() {
        AtomicInteger calls = new AtomicInteger();
        SqlTarget<Integer> target = new SqlTarget<>(NEW_THREAD, Sql.in(database, (event, connection) -> {
            calls.incrementAndGet();
            throw new SQLException("could not serialize access", "40001");
        }));

        assertThat(handle(target, PART, events(1, 2)).failure()).hasMessage("could not serialize access");
        assertThat(calls).hasValueGreaterThan(1);
    }

    private static List<EntityEvent<Integer>> salesOf(int share) {
        Random random = new Random(share);
        return IntStream.rangeClosed(1, EVENTS_PER_SHARE)
                .mapToObj(number -> new EntityEvent<>(
                        "Shop|" + share,
                        number,
                        Instant.EPOCH,
                        new EventOffset(String.valueOf(number)),
                        random.nextInt(20)))
                .toList();
    }

    private static void addSale(EntityEvent<Integer> event, Connection connection) throws SQLException {
        execute(
                connection,
                "INSERT INTO totals VALUES (" + event.event()
                        + ", 1) ON CONFLICT (product) DO UPDATE SET sold = totals.sold + 1");
    }

    private int queryNumber(String query) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getInt(1);
        }
    }
}
