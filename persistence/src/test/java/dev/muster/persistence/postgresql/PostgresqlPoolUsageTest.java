package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.WorkerQueue;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the connections that a store with default settings and without views takes from an application's pool. */
@Tag("slow")
@Tag("real-time")
class PostgresqlPoolUsageTest {
    private final String url = TestPostgresql.server().createDatabase();
    private final CompletableFuture<Boolean> isAvailable = new CompletableFuture<>();

    /** The connections that the store holds or waits for. */
    private final AtomicInteger taken = new AtomicInteger();

    private final AtomicInteger maxTaken = new AtomicInteger();
    private final AtomicInteger checks = new AtomicInteger();

    @Test
    void an_outage_does_not_make_a_quiet_node_take_the_whole_pool() {
        try (StoreClient node = new StoreClient(pool(), "timeout = 1s")) {
            for (int i = 0; i < 12; i++) {
                failureOf(node.store.states().readRevision("A|1"));
            }
            isAvailable.complete(true);
            eventually().until(() -> node.fault().isEmpty());

            // Two readers and the control worker have had work.
            assertThat(maxTaken).hasValueLessThanOrEqualTo(3);
        }
    }

    @Test
    void a_busy_node_stays_within_seven_connections_when_one_breaks() {
        isAvailable.complete(true);
        try (StoreClient node = new StoreClient(pool(), "timeout = 60s")) {
            Database database = node.store.database();
            List<CompletableFuture<?>> results = new ArrayList<>();

            for (int i = 0; i < 200; i++) {
                for (WorkerQueue queue :
                        List.of(database.writes(), database.reads(), database.fences(), database.cleanup())) {
                    AtomicBoolean breaks = new AtomicBoolean(i % 20 == 19 && queue == database.reads());
                    results.add(queue.run(session -> session.list(
                            breaks.getAndSet(false)
                                    ? "SELECT pg_terminate_backend(pg_backend_pid())"
                                    : "SELECT pg_sleep(0.02)",
                            List.of(),
                            row -> 1)));
                }
            }
            results.forEach(StoreClient::get);

            assertThat(maxTaken).hasValueLessThanOrEqualTo(7);
        }
    }

    @Test
    void all_connections_are_back_in_the_pool_when_the_store_has_closed() {
        isAvailable.complete(true);
        try (StoreClient node = new StoreClient(pool(), "timeout = 60s")) {
            get(node.append(node.own("A|1"), 1, "a"));

            node.store.database().close();
            int unreturned = taken.get();

            assertThat(unreturned).isZero();
        }
    }

    @Test
    void the_check_of_an_idle_connection_does_not_open_another() {
        isAvailable.complete(true);
        try (StoreClient node = new StoreClient(pool(), "timeout = 60s")) {
            get(node.store.states().readRevision("A|1"));

            // An idle connection is checked after a minute.
            eventually().atMost(StoreClient.PATIENCE.multipliedBy(3)).until(() -> checks.get() > 0);

            assertThat(maxTaken).hasValue(2);
        }
    }

    private DataSource pool() {
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> borrow());
    }

    private Connection borrow() throws SQLException {
        maxTaken.accumulateAndGet(taken.incrementAndGet(), Math::max);
        get(isAvailable);
        Connection connection = DriverManager.getConnection(url);
        AtomicBoolean isReturned = new AtomicBoolean();
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getTargetException();
                    } finally {
                        if (method.getName().equals("isValid")) {
                            checks.incrementAndGet();
                        }
                        if (method.getName().equals("close") && !isReturned.getAndSet(true)) {
                            taken.decrementAndGet();
                        }
                    }
                });
    }
}
