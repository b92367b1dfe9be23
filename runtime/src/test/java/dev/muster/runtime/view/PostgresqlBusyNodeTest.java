package dev.muster.runtime.view;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.Lock;
import dev.muster.sharding.EntitySettings;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs writes, recoveries, snapshots, a consumer and a view on a server that has few connections. */
@Tag("slow")
@Tag("real-time")
class PostgresqlBusyNodeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String BACKENDS = "FROM pg_stat_activity WHERE usename = 'shop'";

    private final AtomicInteger written = new AtomicInteger();
    private final AtomicInteger consumed = new AtomicInteger();
    private final AtomicInteger rowsFound = new AtomicInteger();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final List<Thread> callers = new ArrayList<>();
    private final List<Connection> otherClients = new ArrayList<>();
    private volatile boolean isLoadStopped;
    private PostgresqlServer server;
    private String url;
    private Connection admin;

    /** The reserve lets the test, as a superuser, keep the server full even if it ends the node's connections. */
    @BeforeEach
    void startServer() throws SQLException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        server = PostgresqlServer.start("max_connections=32", "superuser_reserved_connections=16");
        server.execute("CREATE ROLE shop LOGIN PASSWORD 'secret'");
        url = server.createDatabase("OWNER shop");
        admin = DriverManager.getConnection(url);
    }

    @AfterEach
    void stopServer() throws SQLException {
        if (server != null) {
            stopLoad();
            freeServer();
            admin.close();
            server.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 7})
    void a_busy_node_stays_within_its_limit(int limit) throws SQLException {
        IntSummaryStatistics connections = new IntSummaryStatistics();

        try (Node node = shop().settings(Map.of("muster.persistence.postgresql.connections", limit))
                .start()) {
            awaitView(node);
            startWrites(node);
            startQueries(node);
            await().atMost(PATIENCE).pollInterval(Duration.ofMillis(5)).until(() -> {
                connections.accept(query("SELECT count(*) " + BACKENDS));
                return consumed.get() >= 2000 && rowsFound.get() >= 1000;
            });
            stopLoad();
        }

        System.out.println("Connections with a limit of " + limit + ": " + connections);
        assertThat(connections.getMax()).isBetween(3, limit);
        assertThat(failures).isEmpty();
        assertThat(query("SELECT count(*) FROM muster.snapshot")).isPositive();
    }

    @Test
    void a_member_keeps_its_lock_with_one_connection_and_gets_the_others_back() throws SQLException {
        try (Node node = shop().start();
                Lock lock = node.locks().acquire("bills", PATIENCE)) {
            awaitView(node);
            startWrites(node);
            await().atMost(PATIENCE).until(() -> consumed.get() >= 100);
            fillServer();

            query("SELECT count(pg_terminate_backend(pid, 10000)) FROM (SELECT pid " + BACKENDS
                    + " ORDER BY backend_start DESC OFFSET 1) older");
            int consumedBefore = consumed.get();

            try {
                // A lock lapses after ten seconds without the store.
                await().atMost(PATIENCE).during(Duration.ofSeconds(15)).until(lock::isHeld);
                assertThat(query("SELECT count(*) " + BACKENDS)).isOne();
                assertThat(consumed).hasValueGreaterThan(consumedBefore + 100);
                assertThat(failures).isEmpty();
            } finally {
                freeServer();
            }
            await().atMost(PATIENCE).until(() -> query("SELECT count(*) " + BACKENDS) >= 3);
            stopLoad();
            awaitView(node);
            assertThat(lock.isHeld()).isTrue();
        }
    }

    @Test
    void a_new_node_fails_with_the_remedy_and_leaves_the_member_alone() throws SQLException {
        try (Node member = shop().start();
                Lock lock = member.locks().acquire("bills", PATIENCE)) {
            awaitView(member);
            fillServer();

            assertThatThrownBy(
                            () -> shop().seeds(member.self().node().address()).start())
                    .hasMessageContainingAll("max_connections", "muster.persistence.postgresql.connections");

            member.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
            assertThat(lock.isHeld()).isTrue();
            assertThat(member.readiness().faults()).isEmpty();
        }
    }

    private Node.Builder shop() {
        return Node.named("shop")
                .port(0)
                .shards(4)
                .postgresql(url.replaceFirst("\\?.*", ""), "shop", "secret")
                .coordination()
                .entity(
                        Lot.class,
                        Lot::new,
                        EntitySettings.defaults().withAskTimeout(PATIENCE).withSnapshotEvery(2))
                .consumer("count", Lot.class, event -> completedFuture(consumed.incrementAndGet()))
                .view(Lot.OPEN);
    }

    private static void awaitView(Node node) {
        await().atMost(PATIENCE).ignoreExceptions().until(() -> countRows(node) >= 0);
    }

    private static int countRows(Node node) {
        return node.view(Lot.OPEN).page(5).toCompletableFuture().join().ids().size();
    }

    /** Every third write goes to a new entity, which has to recover first. */
    private void startWrites(Node node) {
        startCallers(
                16,
                caller -> node.entity(Lot.class, "lot-" + written.getAndIncrement() / 3)
                        .await(new Lot.Offer("ann", caller)));
    }

    private void startQueries(Node node) {
        startCallers(3, caller -> rowsFound.addAndGet(countRows(node)));
    }

    private void startCallers(int count, IntConsumer call) {
        for (int i = 0; i < count; i++) {
            int caller = i;
            Thread thread = new Thread(() -> {
                while (!isLoadStopped) {
                    call.accept(caller);
                }
            });
            thread.setUncaughtExceptionHandler((ended, failure) -> failures.add(failure));
            callers.add(thread);
            thread.start();
        }
    }

    private void stopLoad() {
        isLoadStopped = true;
        await().atMost(PATIENCE).until(() -> callers.stream().noneMatch(Thread::isAlive));
    }

    private void fillServer() throws SQLException {
        while (otherClients.size() < 16) {
            otherClients.add(DriverManager.getConnection(url));
        }
    }

    private void freeServer() throws SQLException {
        for (Connection client : otherClients) {
            client.close();
        }
    }

    private int query(String sql) throws SQLException {
        try (Statement statement = admin.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            result.next();
            return result.getInt(1);
        }
    }
}
