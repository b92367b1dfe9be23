package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.consumer.ConsumerTarget.BatchOutcome;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Tag("real-time")
class SqlConsumerOnPostgresTest {
    private static PostgresqlServer server;

    @BeforeAll
    static void start() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        server = PostgresqlServer.start("fsync=off");
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Nested
    class Utf8 extends PostgresContract {
        @Override
        String newDatabase() {
            return server.createDatabase("ENCODING 'UTF8' TEMPLATE template0");
        }
    }

    @Nested
    class Latin1 extends PostgresContract {
        @Override
        String newDatabase() {
            return server.createDatabase("ENCODING 'LATIN1' TEMPLATE template0");
        }
    }

    abstract static class PostgresContract extends SqlConsumerContract {
        @Override
        void loseTransaction(Connection connection) {
            assertThatThrownBy(() -> execute(connection, "INSERT INTO written VALUES (0), (0)"))
                    .isInstanceOf(SQLException.class);
        }

        @Test
        void a_new_owner_ends_the_transaction_of_a_frozen_one() throws SQLException {
            CompletableFuture<Void> thawed = new CompletableFuture<>();
            CompletableFuture<BatchOutcome> frozen = freezeAfterInsert(thawed);

            BatchOutcome taken = handle(impatientTarget(), PART, events(1, 2));
            thawed.complete(null);

            assertThat(taken.failure()).isNull();
            assertThat(frozen.join().handledCount()).isZero();
            assertThat(written()).containsExactly(1, 2);
        }

        @Test
        void a_new_owner_of_another_role_names_the_grants_that_it_needs_and_then_takes_over() throws SQLException {
            String role = "rotated_" + UUID.randomUUID().toString().substring(0, 8);
            String password = "secret";
            PGSimpleDataSource rotated = new PGSimpleDataSource();
            try (Connection admin = connect()) {
                for (String each : List.of(role, role + "_old")) {
                    execute(
                            admin,
                            "CREATE ROLE " + each + " LOGIN PASSWORD '" + password
                                    + "' IN ROLE pg_read_all_data, pg_write_all_data");
                }
                rotated.setUrl(admin.getMetaData().getURL().replaceFirst("\\?.*", ""));
            }
            rotated.setUser(role + "_old");
            rotated.setPassword(password);
            open(impatientTarget(), PART);
            CompletableFuture<Void> thawed = new CompletableFuture<>();
            CompletableFuture<BatchOutcome> frozen = freezeAfterInsert(rotated, thawed);
            rotated.setUser(role);
            ConsumerTarget<Integer> successor =
                    new SqlTarget<>(NEW_THREAD, Sql.in(rotated, SqlConsumerContract::insert), Duration.ZERO);
            Logger logger = (Logger) LoggerFactory.getLogger(ShareClaims.class);
            ListAppender<ILoggingEvent> warnings = new ListAppender<>();
            warnings.list = new CopyOnWriteArrayList<>();
            warnings.start();
            logger.setLevel(Level.WARN);
            logger.addAppender(warnings);

            try (Connection admin = connect()) {
                CompletableFuture<BatchOutcome> taken =
                        CompletableFuture.supplyAsync(() -> handle(successor, PART, events(1, 2)), NEW_THREAD);
                await().atMost(Duration.ofMinutes(1)).until(() -> !warnings.list.isEmpty());
                execute(admin, warnings.list.get(0).getFormattedMessage().replaceFirst(".* Run: ", ""));

                assertThat(taken.join().failure()).isNull();
            } finally {
                thawed.complete(null);
                logger.detachAppender(warnings);
                logger.setLevel(null);
            }
            assertThat(frozen.join().handledCount()).isZero();
            assertThat(written()).containsExactly(1, 2);
        }

        @Test
        void a_reset_ends_the_transaction_of_a_frozen_owner() throws SQLException {
            CompletableFuture<Void> thawed = new CompletableFuture<>();
            CompletableFuture<BatchOutcome> frozen = freezeAfterInsert(thawed);

            impatientTarget().endRun(PART.consumerKey()).toCompletableFuture().join();
            thawed.complete(null);

            assertThat(frozen.join().handledCount()).isZero();
            assertThat(written()).isEmpty();
        }

        @Test
        void a_share_that_waits_for_a_lock_returns_its_connection_and_does_not_fail() throws SQLException {
            AtomicInteger attempts = new AtomicInteger();
            ConsumerTarget<Integer> target = new SqlTarget<>(
                    NEW_THREAD,
                    Sql.in(database(), (event, connection) -> {
                        attempts.incrementAndGet();
                        insert(event, connection);
                    }),
                    Duration.ZERO);
            CompletableFuture<BatchOutcome> outcome;
            try (Connection other = connect()) {
                other.setAutoCommit(false);
                execute(other, "LOCK written");

                outcome = target.handleBatch(batch(PART, open(target, PART), events(1), unlimited()))
                        .toCompletableFuture();
                await().atMost(Duration.ofMinutes(1)).until(() -> attempts.get() > 2);
            }

            assertThat(outcome.join().failure()).isNull();
            assertThat(written()).containsExactly(1);
        }

        @Test
        void a_slow_writer_is_not_disturbed_by_other_shares() throws SQLException {
            CompletableFuture<Void> finished = new CompletableFuture<>();
            CompletableFuture<BatchOutcome> slow = freezeAfterInsert(finished);

            handle(impatientTarget(), new ShareId("other|Order", PART.index()), events(2));
            finished.complete(null);

            assertThat(slow.join().failure()).isNull();
            assertThat(written()).containsExactly(1, 2);
        }

        @Test
        void the_idle_timeout_applies_to_the_transaction_only_and_is_never_raised() throws SQLException {
            List<String> timeouts = new ArrayList<>();
            try (Connection pooled = connect()) {
                ConsumerTarget<Integer> target = new SqlTarget<>(
                        NEW_THREAD,
                        Sql.in(lending(pooled), (event, connection) -> timeouts.add(idleTimeout(connection))));

                handle(target, PART, events(1));
                timeouts.add(idleTimeout(pooled));
                execute(pooled, "SET idle_in_transaction_session_timeout = '90s'");
                handle(target, PART, events(2));
            }

            assertThat(timeouts).containsExactly("6min", "0", "90s");
        }

        private static String idleTimeout(Connection connection) throws SQLException {
            try (Statement show = connection.createStatement();
                    ResultSet row = show.executeQuery("SHOW idle_in_transaction_session_timeout")) {
                row.next();
                return row.getString(1);
            }
        }

        private ConsumerTarget<Integer> impatientTarget() {
            return new SqlTarget<>(NEW_THREAD, Sql.in(database(), SqlConsumerContract::insert), Duration.ZERO);
        }

        /** Returns once a transaction has written the first event. It stays open until {@code resumed} completes. */
        private CompletableFuture<BatchOutcome> freezeAfterInsert(CompletableFuture<Void> resumed) {
            return freezeAfterInsert(database(), resumed);
        }

        private CompletableFuture<BatchOutcome> freezeAfterInsert(DataSource source, CompletableFuture<Void> resumed) {
            CompletableFuture<Void> inserted = new CompletableFuture<>();
            ConsumerTarget<Integer> target = new SqlTarget<>(NEW_THREAD, Sql.in(source, (event, connection) -> {
                insert(event, connection);
                inserted.complete(null);
                resumed.join();
            }));
            CompletableFuture<BatchOutcome> outcome = target.handleBatch(
                            batch(PART, open(target, PART), events(1), unlimited()))
                    .toCompletableFuture();
            inserted.join();
            return outcome;
        }

        @Test
        void a_timeout_ends_a_commit_that_waits_for_the_server() throws SQLException {
            ConsumerTarget<Integer> target =
                    target((event, connection) -> execute(connection, "INSERT INTO late VALUES (1)"));
            BatchControl control = unlimited();
            TimeoutException timeout = new TimeoutException("too slow");
            try (Connection other = connect()) {
                execute(other, "CREATE TABLE late (n INTEGER UNIQUE DEFERRABLE INITIALLY DEFERRED)");
                other.setAutoCommit(false);
                execute(other, "INSERT INTO late VALUES (1)");
                CompletableFuture<BatchOutcome> outcome = target.handleBatch(
                                batch(PART, open(target, PART), events(1, 2), control))
                        .toCompletableFuture();
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> !numbers("SELECT pid FROM pg_stat_activity WHERE datname = current_database()"
                                        + " AND query = 'COMMIT' AND wait_event_type = 'Lock'")
                                .isEmpty());

                control.abortWithTimeout(timeout);

                assertThat(outcome).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(new BatchOutcome(0, null, timeout));
            }
        }
    }
}
