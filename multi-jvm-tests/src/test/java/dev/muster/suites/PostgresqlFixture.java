package dev.muster.suites;

import dev.muster.postgresql.PostgresqlServer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/**
 * Starts private PostgreSQL servers and makes them the store of a test class's clusters. The kit starts a cluster
 * before any {@code @BeforeEach} method, so a test that needs fresh servers needs a class of its own.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class PostgresqlFixture {
    private final Deque<AutoCloseable> cleanup = new ArrayDeque<>();
    PostgresqlServer primary;

    /** Starts the servers other than the primary, and returns the URL for the nodes. */
    String startOthers() {
        return primary.url();
    }

    @BeforeAll
    void start() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        primary = closeLater(PostgresqlServer.start());
        String previous = System.setProperty(StoreSelector.URL_OPTION, startOthers());
        cleanup.push(() -> System.setProperty(StoreSelector.URL_OPTION, previous == null ? "" : previous));
    }

    @AfterAll
    void stop() throws Exception {
        while (!cleanup.isEmpty()) {
            cleanup.pop().close();
        }
    }

    <T extends AutoCloseable> T closeLater(T server) {
        cleanup.push(server);
        return server;
    }
}
