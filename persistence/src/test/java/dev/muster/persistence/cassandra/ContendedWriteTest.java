package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.servererrors.WriteTimeoutException;
import com.datastax.oss.driver.api.core.servererrors.WriteType;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.persistence.plugin.PluginFutures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class ContendedWriteTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @Test
    void a_conditional_write_that_times_out_on_the_server_fails_no_other_request(@TempDir Path folder)
            throws Exception {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        try (CassandraServer server = CassandraServer.startWithSettings("cas_contention_timeout: 10ms\n", folder);
                CqlSession session = DriverSessions.open(driverOf(server)).join()) {
            session.execute(
                    patient(
                            "CREATE KEYSPACE contended WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"));
            session.execute(patient("CREATE TABLE contended.item (id int PRIMARY KEY, revision int)"));
            List<Throwable> errors = new ArrayList<>();

            await().atMost(PATIENCE).until(() -> {
                errors.addAll(contend(session));
                return errors.size() >= 20;
            });

            assertThat(errors)
                    .anyMatch(error ->
                            error instanceof WriteTimeoutException timeout && timeout.getWriteType() == WriteType.CAS)
                    .hasOnlyElementsOfType(WriteTimeoutException.class);
        }
    }

    /** Runs writes to one row and reads of another on the same connection, and returns the errors of all attempts. */
    private static List<Throwable> contend(CqlSession session) {
        List<CompletableFuture<List<Throwable>>> requests = IntStream.range(0, 60)
                .mapToObj(number -> number % 2 == 0
                        ? "UPDATE contended.item SET revision = " + number + " WHERE id = 1 IF revision != -1"
                        : "SELECT key FROM system.local")
                .map(cql -> session.executeAsync(patient(cql))
                        .toCompletableFuture()
                        .thenApply(rows -> List.<Throwable>of())
                        .exceptionally(failure -> errorsIn(PluginFutures.unwrap(failure))))
                .toList();
        return requests.stream().flatMap(request -> request.join().stream()).toList();
    }

    private static List<Throwable> errorsIn(Throwable failure) {
        return failure instanceof AllNodesFailedException all
                ? all.getAllErrors().values().stream().flatMap(List::stream).toList()
                : List.of(failure);
    }

    private static SimpleStatement patient(String cql) {
        return SimpleStatement.newInstance(cql).setTimeout(PATIENCE);
    }

    private static Config driverOf(CassandraServer server) {
        return TestCassandra.keyspace("contended", server.address())
                .withFallback(ConfigFactory.load())
                .getConfig(DriverSettings.ROOT);
    }
}
