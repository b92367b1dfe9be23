package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import dev.muster.persistence.copy.CopyCommand;
import dev.muster.persistence.ctl.RestoredCommand;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.settings.NodeSettings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.JoinConfigCompatChecker$;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("real-time")
class PostgresqlNodeTest {
    private static final String ODD_PASSWORD = " \"s3cret ${HOME} #&=?%20\\é\" ";
    private static final String TOKEN = "the-token-of-this-test-node-0123456789";
    private static final String LOSS = "has lost writes that it had acknowledged";
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static PostgresqlServer server;

    @BeforeAll
    static void startServer() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        server = PostgresqlServer.shared();
    }

    @Test
    void a_node_with_a_data_source_finds_what_a_node_with_an_odd_password_stored() {
        String url = withoutCredentials(server.createDatabase());
        server.execute("CREATE ROLE odd_builder LOGIN SUPERUSER PASSWORD '" + ODD_PASSWORD + "'");
        try (Node node = shop().postgresql(url, "odd_builder", ODD_PASSWORD).start()) {
            add(node, 5);
        }
        PGSimpleDataSource dataSource = new PGSimpleDataSource();
        dataSource.setUrl(url);
        dataSource.setUser(server.user());
        dataSource.setPassword(server.password());

        try (Node node = shop().postgresql(dataSource).start()) {
            assertThat(add(node, 2)).isEqualTo(7);
        }
    }

    @Test
    @Tag("slow")
    void a_url_alone_selects_postgresql_once_the_sqlite_store_has_been_moved(@TempDir Path data) throws Exception {
        String url = server.createDatabase();
        try (Node node = shop().data(data).start()) {
            add(node, 5);
        }
        Node.Builder withUrl = shop().data(data).settings(Map.of("muster.persistence.postgresql.url", url));
        assertThat(failureOf(withUrl, server.password())).contains("journal.db", "ctl journal copy");

        CopyCommand.run(List.of("--data", data.toString(), "--to", url), Map.of());

        try (Node node = withUrl.start()) {
            assertThat(node.settings().storage().store()).isEqualTo(NodeSettings.Storage.Store.POSTGRESQL);
            assertThat(add(node, 1)).isEqualTo(6);
        }
    }

    @Test
    @Tag("slow")
    void a_node_that_keeps_its_sqlite_store_cannot_join_nodes_that_follow_the_url(
            @TempDir Path empty, @TempDir Path used) {
        Map<String, Object> url = Map.of("muster.persistence.postgresql.url", server.createDatabase());

        try (Node seed = shop().data(empty).settings(url).start()) {
            Node.Builder other = shop().data(used).seeds(seed.self().node().address());

            assertThat(failureOf(other, server.password())).contains(used.toString(), "PostgreSQL at");
        }
    }

    @Test
    @Tag("slow")
    void a_node_on_a_restored_copy_is_refused_and_one_on_the_same_database_joins() {
        String url = server.createDatabase();
        String database = PostgresqlServer.databaseOf(url);
        try (Node seed = shop().postgresql(url).start()) {
            add(seed, 1);
            String copy = server.restore(server.dump(database), database + "_copy");
            String address = seed.self().node().address();

            assertThat(failureOf(shop().postgresql(copy), server.password())).contains("muster ctl restored");
            RestoredCommand.run(List.of("--nothing-lost", "--database", copy), Map.of());
            assertThat(failureOf(shop().seeds(address).postgresql(copy), server.password()))
                    .contains(
                            database + "]",
                            database + "_copy]",
                            "one of them is a copy of the other",
                            "the same PostgreSQL database and schema");
            assertThat(failureOf(shop().seeds(address).postgresql(server.createDatabase()), server.password()))
                    .contains("(identity ", "the same PostgreSQL database and schema");
            try (Node second = shop().seeds(address).postgresql(url).start()) {
                assertThat(add(second, 1)).isEqualTo(2);
            }
        }
    }

    @Test
    @Tag("slow")
    void a_member_does_not_offer_the_credentials_to_a_joining_node() {
        try (Node node = shop().postgresql(server.createDatabase(), server.user(), server.password())
                .start()) {
            Config config = node.system().settings().config();

            String offered = JoinConfigCompatChecker$.MODULE$
                    .removeSensitiveKeys(config, Cluster.get(node.system()).settings())
                    .mkString(" ");

            assertThat(offered).contains("muster.shards").doesNotContain("postgresql.url", "postgresql.password");
        }
    }

    @Test
    @Tag("slow")
    void the_admin_routes_and_the_console_describe_the_store_without_credentials(@TempDir Path folder)
            throws Exception {
        Path tokenFile = Files.writeString(folder.resolve("token"), TOKEN);
        try (Node node = shop().postgresql(server.createDatabase())
                .web(0)
                .settings(Map.of("muster.web-token-file", tokenFile.toString()))
                .start()) {
            add(node, 1);

            String journal = request(node, "GET", "/muster/journal");
            String backup = request(node, "POST", "/muster/journal/backup");
            String entity = request(node, "GET", "/muster/entity?type=Tally&id=a");
            String console = request(node, "GET", "/console/full/state");

            assertThat(journal).contains("\"postgresql\"", "schema muster of PostgreSQL at [127.0.0.1:");
            assertThat(backup).contains("the journal is in PostgreSQL, which is backed up with pg_dump");
            assertThat(entity).contains("Added");
            assertThat(console).contains("Tally");
            assertThat(journal + backup + entity + console).doesNotContain(server.password());
        }
    }

    @Test
    void a_wrong_password_fails_the_start() {
        Node.Builder node = shop().postgresql(withoutCredentials(server.url()), server.user(), "s3cret");

        assertThat(failureOf(node, "s3cret")).contains("password authentication failed for user \"muster\"");
    }

    @Test
    void a_missing_database_fails_the_start() {
        assertThat(failureOf(shop().postgresql(server.url("absent")), server.password()))
                .contains("database \"absent\" does not exist");
    }

    @Test
    void an_unreachable_server_fails_the_start() throws IOException {
        try (Socket notListening = reservePort()) {
            String address = "127.0.0.1:" + notListening.getLocalPort();

            assertThat(failureOf(shop().postgresql("jdbc:postgresql://" + address + "/shop?password=s3cret"), "s3cret"))
                    .contains("PostgreSQL at [" + address + "/shop]", "refused");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "postgres://shop:s3cret@127.0.0.1:PORT/shop",
                "jdbc:postgresql://shop:s3cret@127.0.0.1:PORT/shop",
                "jdbc:postgresql://127.0.0.1:PORT/shop;password=s3cret",
                "jdbc:postgresql://127.0.0.1:PORT/shop?password=s3cret\nx",
                "jdbc:postgresql://127.0.0.1:PORT/shop?password=s3cret%",
                "jdbc:postgresql://127.0.0.1:PORT?password=s3cret",
                "jdbc:postgresql://127.0.0.1:PORT/a/b?password=s3cret",
                "jdbc:postgresql://127.0.0.1:port/shop?password=s3cret"
            })
    void a_bad_url_fails_the_start_without_being_repeated(String url) {
        ByteArrayOutputStream driverLog = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(driverLog, new SimpleFormatter());
        Logger driverLogger = Logger.getLogger("org.postgresql");
        driverLogger.addHandler(handler);
        try {
            assertThat(failureOf(shop().postgresql(url.replace("PORT", Integer.toString(server.port()))), "s3cret"))
                    .contains("muster.persistence.postgresql.url");
        } finally {
            driverLogger.removeHandler(handler);
            handler.close();
        }
        assertThat(driverLog.toString(StandardCharsets.UTF_8)).doesNotContain("s3cret");
    }

    @Test
    @Tag("slow")
    void a_process_exits_with_4_when_its_database_is_replaced_by_an_older_dump(@TempDir Path folder) throws Exception {
        String url = server.createDatabase();
        String database = PostgresqlServer.databaseOf(url);
        server.execute("CREATE ROLE odd_variable LOGIN SUPERUSER PASSWORD '" + ODD_PASSWORD.replace("é", "") + "'");
        Path log = folder.resolve("log");
        Process process = fork(
                log,
                Map.of(
                        "MUSTER_STORE",
                        "postgresql",
                        "MUSTER_PERSISTENCE_POSTGRESQL_URL",
                        withoutCredentials(url) + "?sslpassword=s3cret",
                        "MUSTER_PERSISTENCE_POSTGRESQL_USER",
                        "odd_variable",
                        "MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD",
                        ODD_PASSWORD.replace("é", "")));
        try {
            await().atMost(PATIENCE).until(() -> Files.readString(log).contains("total "));
            Path dump = server.dump(database);
            long dumped = Files.size(log);
            await().atMost(PATIENCE).until(() -> Files.size(log) > dumped + 100);

            server.restore(dump, database);

            assertThat(process.waitFor(20, TimeUnit.SECONDS))
                    .as(Files.readString(log))
                    .isTrue();
            assertThat(process.exitValue()).isEqualTo(4);
            assertThat(Files.readString(log))
                    .containsPattern("muster: PostgreSQL at .* " + LOSS)
                    .doesNotContain("s3cret");
            assertThatThrownBy(() -> shop().postgresql(url).start())
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining(LOSS);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    @Tag("slow")
    void a_node_that_is_waiting_to_join_stops_when_writes_are_lost() throws Exception {
        String url = server.createDatabase();
        String database = PostgresqlServer.databaseOf(url);
        try (Socket absentSeed = reservePort()) {
            Node.Builder joiner = shop().postgresql(url)
                    .seeds("127.0.0.1:" + absentSeed.getLocalPort())
                    .joinTimeout(Duration.ofMinutes(2));
            CompletableFuture<Node> start = CompletableFuture.supplyAsync(joiner::start);
            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(SQLException.class)
                    .until(() -> hasWrites(url));
            Path dump = server.dump(database);
            String older = PostgresqlServer.databaseOf(server.restore(dump, database + "_older"));
            server.execute(older, "DELETE FROM muster.writer");

            server.restore(server.dump(older), database);

            assertThatThrownBy(() -> start.get(30, TimeUnit.SECONDS))
                    .cause()
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining(LOSS);
        }
    }

    /** A program that keeps writing until its process exits. */
    public static final class Writer {
        private Writer() {}

        public static void main(String[] arguments) throws InterruptedException {
            Node node = shop().startOrExit();
            while (true) {
                try {
                    System.out.println("total " + add(node, 1));
                } catch (RuntimeException failed) {
                    System.out.println("failed");
                }
                Thread.sleep(50);
            }
        }
    }

    private static Node.Builder shop() {
        return Node.named("shop").entity(Tally.class, Tally::new);
    }

    private static long add(Node node, long by) {
        return node.entity(Tally.class, "a")
                .ask(new Tally.Add(by))
                .toCompletableFuture()
                .join();
    }

    /** Returns the message of a failed start, whose stack trace must not contain the secret. */
    private static String failureOf(Node.Builder node, String secret) {
        StartFailure failure =
                catchThrowableOfType(StartFailure.class, () -> node.start().close());
        assertThat(failure).isNotNull();
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        assertThat(trace.toString()).doesNotContain(secret);
        return failure.getMessage();
    }

    private static String request(Node node, String method, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.webAddress() + path))
                .header("Authorization", "Bearer " + TOKEN)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static boolean hasWrites(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT 1 FROM muster.writer WHERE writes > 0")) {
            return rows.next();
        }
    }

    private static Socket reservePort() throws IOException {
        Socket socket = new Socket(Proxy.NO_PROXY);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return socket;
    }

    private static String withoutCredentials(String url) {
        return url.substring(0, url.indexOf('?'));
    }

    private static Process fork(Path log, Map<String, String> variables) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Writer.class.getName());
        builder.environment().putAll(variables);
        return builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }
}
