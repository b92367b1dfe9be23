package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.StartupCheck;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.postgresql.PostgresqlServer;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Connects with restricted users, unsuitable settings and misbehaving data sources. */
@Tag("slow")
@Tag("real-time")
class PostgresqlConnectionTest {
    private PostgresqlServer server;
    private String url;

    @BeforeEach
    void createDatabase() {
        server = TestPostgresql.server();
        url = server.createDatabase();
    }

    @Test
    void a_user_without_ddl_rights_is_guided_to_a_working_store() {
        String user = "user_" + PostgresqlServer.databaseOf(url);
        server.execute("CREATE ROLE " + user + " LOGIN PASSWORD 'secret'");
        String restricted = url.replaceFirst("\\?.*", "?user=" + user + "&password=secret");

        assertThatThrownBy(() -> check(restricted))
                .hasMessageContaining("may not create them")
                .hasMessageNotContaining("secret");
        check(url);
        Throwable forbidden = catchThrowable(() -> check(restricted));
        sql(url, forbidden.getMessage().replaceFirst(".*; run: ", "").replace("<user>", user));
        check(restricted);

        try (StoreClient node = new StoreClient(restricted)) {
            assertWorks(node);
        }
    }

    @Test
    void missing_tables_are_not_created_if_the_settings_forbid_it() {
        assertThatThrownBy(() -> check(url, "create-schema = off")).hasMessageContaining("schema --apply");
    }

    @Test
    void nodes_that_start_at_once_create_one_store() {
        List<CompletableFuture<String>> identities = IntStream.range(0, 8)
                .mapToObj(i ->
                        CompletableFuture.supplyAsync(() -> check(url).identity(), task -> new Thread(task).start()))
                .toList();

        assertThat(identities.stream().map(StoreClient::get).distinct()).hasSize(1);
    }

    @Test
    void nodes_keep_waiting_for_another_that_creates_the_tables_slowly() throws SQLException {
        long creationLock = 0x4d7573746572L;
        try (Connection creator = StoreClient.begin(url, "SELECT pg_advisory_xact_lock(" + creationLock + ")");
                StoreClient node = new StoreClient(url, "timeout = 50s")) {
            CompletableFuture<?> startup =
                    CompletableFuture.supplyAsync(() -> check(url), task -> new Thread(task).start());
            CompletableFuture<?> request = node.store.states().acquireFence("A|1");

            eventually().until(() -> node.fault().isPresent());
            creator.rollback();

            get(startup);
            get(request);
            assertWorks(node);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop_1", "order", "public"})
    void the_schema_can_have_any_name(String schema) {
        try (StoreClient node = new StoreClient(url, "schema = " + schema)) {
            assertWorks(node);
        }

        assertThat(sql(url, "SELECT count(*) FROM \"" + schema + "\".entity")).isOne();
        assertThat(sql(url, "SELECT count(*) FROM pg_namespace WHERE nspname = 'muster'"))
                .isZero();
    }

    @ParameterizedTest
    @CsvSource({"synchronous_commit = off, require-durable-commits", "default_transaction_read_only = on, Cannot use"})
    void an_unsafe_setting_is_refused(String setting, String message) {
        server.execute("ALTER DATABASE " + PostgresqlServer.databaseOf(url) + " SET " + setting);

        assertThatThrownBy(() -> check(url)).hasMessageContaining(message);
    }

    @Test
    void nodes_that_start_at_once_share_a_database_whose_default_is_serializable() {
        server.execute("ALTER DATABASE " + PostgresqlServer.databaseOf(url)
                + " SET default_transaction_isolation = serializable");

        nodes_that_start_at_once_create_one_store();
        sql(url, "ALTER TABLE muster.event ADD CHECK (current_setting('transaction_isolation') = 'read committed')");

        try (StoreClient node = new StoreClient(url)) {
            assertWorks(node);
        }
    }

    @Test
    void borrowed_connections_are_returned_as_they_were() throws SQLException {
        Queue<Connection> borrowed = new ConcurrentLinkedQueue<>();
        Queue<Connection> returned = new ConcurrentLinkedQueue<>();
        DataSource pool = dataSource(() -> {
            Connection connection = DriverManager.getConnection(url + "&socketTimeout=77");
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            connection.setAutoCommit(false);
            borrowed.add(connection);
            return (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Connection.class},
                    (proxy, method, arguments) -> method.getName().equals("close")
                            ? returned.add(connection)
                            : method.invoke(connection, arguments));
        });

        StartupCheck.run(PostgresqlSettings.from(StoreClient.config(""), pool));
        try (StoreClient node = new StoreClient(pool)) {
            assertWorks(node);
        }

        eventually().until(() -> returned.containsAll(borrowed));
        for (Connection connection : borrowed) {
            try (connection;
                    ResultSet changed = connection
                            .createStatement()
                            .executeQuery(
                                    "SELECT name FROM pg_settings WHERE source = 'session' AND name !~ 'transaction_|application_name|extra_float_digits'")) {
                assertThat(connection.getAutoCommit()).isFalse();
                assertThat(connection.getNetworkTimeout()).isEqualTo(77_000);
                assertThat(connection.getTransactionIsolation()).isEqualTo(Connection.TRANSACTION_SERIALIZABLE);
                assertThat(changed.next()).isFalse();
            }
        }
    }

    @Test
    void asynchronous_commits_can_be_accepted() {
        server.execute("ALTER DATABASE " + PostgresqlServer.databaseOf(url) + " SET synchronous_commit = off");

        try (StoreClient node = new StoreClient(url, "require-durable-commits = off")) {
            assertWorks(node);
        }
    }

    @Test
    void a_newer_format_is_refused() {
        check(url);

        sql(url, "UPDATE muster.store SET version = 2");

        assertThatThrownBy(() -> check(url)).hasMessageContaining("format version 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"exception", "error", "null", "interrupt", "block"})
    void the_store_recovers_from_a_broken_data_source(String defect) {
        check(url);
        CompletableFuture<Boolean> isRepaired = new CompletableFuture<>();
        DataSource dataSource = dataSource(() -> {
            if (!isRepaired.isDone()) {
                switch (defect) {
                    case "exception" -> throw new IllegalStateException("broken");
                    case "error" -> throw new NoClassDefFoundError("broken");
                    case "null" -> {
                        return null;
                    }
                    case "interrupt" -> {
                        Thread.currentThread().interrupt();
                        throw new SQLException("broken", "28000");
                    }
                    default -> get(isRepaired);
                }
            }
            return DriverManager.getConnection(url);
        });

        try (StoreClient node = new StoreClient(dataSource, "timeout = 2s")) {
            assertThat(failureOf(node.store.journalOf("A|1").acquireFence(0))).hasMessageContaining("DataSource");
            eventually().until(() -> node.fault().isPresent());
            isRepaired.complete(true);

            eventually().until(() -> node.fault().isEmpty());
            assertWorks(node);
        }
    }

    @Test
    void an_exhausted_pool_is_reported_with_the_size_that_it_needs() {
        DataSource exhausted = dataSource(() -> new CompletableFuture<Connection>().get());

        try (StoreClient node = new StoreClient(exhausted, "timeout = 1s")) {
            failureOf(node.store.states().readRevision("A|1"));
            eventually().until(() -> node.fault().isPresent());

            assertThat(node.fault().orElseThrow().sentence()).contains("the pool has 10 connections");
        }
    }

    @Test
    void a_data_source_without_autocommit_commits_every_write() {
        DataSource dataSource = dataSource(() -> {
            Connection connection = DriverManager.getConnection(url);
            connection.setAutoCommit(false);
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            return connection;
        });

        try (StoreClient node = new StoreClient(dataSource)) {
            assertWorks(node);

            assertThat(sql(url, "SELECT count(*) FROM muster.event")).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closing_leaves_no_thread_and_no_connection(boolean isBlocked) {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        StoreClient node = isBlocked
                ? new StoreClient(dataSource(() -> new CompletableFuture<Connection>().get()), "timeout = 1s")
                : new StoreClient(url);
        if (!isBlocked) {
            assertWorks(node);
        }
        CompletableFuture<?> pending = node.store.states().readRevision("A|1");

        node.close();

        eventually().until(pending::isDone);
        eventually()
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread ->
                                thread.getName().startsWith("muster-postgresql") && !before.contains(thread)));
        eventually()
                .until(() -> sql(
                                url,
                                "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'muster' AND datname = current_database()")
                        == 0);
        assertThat(failureOf(node.store.states().readRevision("A|1"))).hasMessageContaining("closed");
    }

    private static StartupCheck.Result check(String url, String... settings) {
        return StartupCheck.run(PostgresqlSettings.from(StoreClient.config(url, settings), null));
    }

    private static DataSource dataSource(Callable<Connection> connections) {
        return (DataSource) Proxy.newProxyInstance(
                PostgresqlConnectionTest.class.getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> connections.call());
    }

    private static void assertWorks(StoreClient node) {
        EntityJournal journal = node.own("A|1");
        get(node.append(journal, 1, "a", "b"));
        assertThat(get(node.read("A", EventOffset.START, 2)))
                .extracting(EntityEvent::event)
                .containsExactly("a", "b");
        get(node.store
                .snapshots()
                .save(new SnapshotMetadata("A|1", 0, 1), node.serialize("a"), SerializedValue.ABSENT));
        get(journal.deleteTo(1));
        assertThat(node.replay("A|1")).containsExactly("b");
        get(node.writeState("B|1", node.ownState("B|1"), 1, "c"));
        assertThat(node.recoverState("B|1")).isEqualTo("c");
        assertThat(get(node.store.witness("cluster").read()).revision()).isZero();
    }
}
