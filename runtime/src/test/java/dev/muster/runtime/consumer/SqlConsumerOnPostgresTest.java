package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.consumer.ConsumerTarget.BatchOutcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
