package dev.muster.persistence;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.auth.AuthenticationException;
import com.datastax.oss.driver.api.core.cql.ResultSet;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.Nodetool;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.cassandra.DriverSessions;
import dev.muster.persistence.cassandra.TestCassandra;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.reading.JournalGenerations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the store on a server with roles and guardrails, under a role that has the manual's grants on one keyspace. */
@Tag("slow")
@Tag("real-time")
class HardenedCassandraTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final List<String> TABLES =
            List.of("store", "event", "snapshot", "state", "news", "news_second", "news_closed", "cluster_record");
    private static final String SETTINGS = """
        authenticator: PasswordAuthenticator
        authorizer: CassandraAuthorizer
        permissions_validity: 0ms
        minimum_timestamp_warn_threshold: 30d
        minimum_timestamp_fail_threshold: 30d
        page_size_fail_threshold: 5000
        allow_filtering_enabled: false
        """;

    private static Path directory;
    private static CassandraServer server;
    private static Nodetool nodetool;
    private static CqlSession admin;
    private static int keyspaceCount;

    private final String keyspace = "shop" + ++keyspaceCount;
    private final List<ActorSystem> nodes = new ArrayList<>();

    @BeforeAll
    static void startServer(@TempDir Path folder) throws IOException, InterruptedException {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        directory = folder;
        server = CassandraServer.startWithSettings(SETTINGS, folder);
        nodetool = new Nodetool(server.process().pid());
        Config driver = configOf("unused", "cassandra")
                .withFallback(ConfigFactory.load())
                .getConfig("datastax-java-driver");
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> admin = DriverSessions.open(driver).join());
    }

    @AfterAll
    static void stopServer() {
        if (admin != null) {
            admin.close();
        }
        if (server != null) {
            server.close();
        }
    }

    @BeforeEach
    void createKeyspaceAndRole() {
        execute("CREATE KEYSPACE $k WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1}");
        execute("CREATE ROLE $k WITH LOGIN = true AND PASSWORD = '$k'");
        List.of("CREATE", "SELECT", "MODIFY").forEach(right -> execute("GRANT " + right + " ON KEYSPACE $k TO $k"));
    }

    @AfterEach
    void stopNodes() {
        nodes.forEach(PluginFixture::stop);
        nodes.clear();
    }

    @Test
    void a_role_with_rights_on_one_keyspace_creates_the_tables_writes_and_recovers() {
        JournalClient.recovered(startNode(), "Account|a").write(1, List.of("deposited"));

        JournalClient.recovered(startNode(), "Account|a", 1).write(2, List.of("deposited"));

        assertThat(nodes).allMatch(node -> StoreHealth.of(node).faults().isEmpty());
    }

    @Test
    void a_single_server_on_loopback_needs_no_grant_for_its_settings() {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(this::check);
        Config config = configOf(keyspace, keyspace).withFallback(ConfigFactory.load());

        assertThat(CassandraStore.inspect(config).risks()).isEmpty();
    }

    @Test
    void the_commit_log_of_another_machine_is_a_risk_until_the_grant_of_the_manual_lets_it_be_checked() {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(this::check);
        Config config = configOf(keyspace, keyspace).withFallback(ConfigFactory.load());

        assertThat(TestCassandra.findRisksBeyondLoopback(config))
                .map(Risk::name)
                .containsExactly("single-replica", "unchecked-commit-log");

        execute("GRANT SELECT ON system_views.settings TO $k");

        assertThat(TestCassandra.findRisksBeyondLoopback(config))
                .map(Risk::name)
                .containsExactly("single-replica", "periodic-commit-log");
    }

    @Test
    void a_node_with_a_wrong_password_does_not_log_in_for_each_request_and_recovers() {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(this::check);
        // The server allows one change of a password in 5 s.
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> execute("ALTER ROLE $k WITH PASSWORD = 'rotated'").wasApplied());
        await().atMost(PATIENCE).until(() -> catchThrowable(this::check) != null);
        ActorSystem node = PluginFixture.start(configOf(keyspace, keyspace));
        nodes.add(node);
        Set<Throwable> rejections = Collections.newSetFromMap(new IdentityHashMap<>());

        for (int i = 0; i < 30; i++) {
            Throwable failure = catchThrowable(() -> CassandraStore.witness(node, "any")
                    .read()
                    .toCompletableFuture()
                    .join());
            Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .filter(AllNodesFailedException.class::isInstance)
                    .forEach(cause -> ((AllNodesFailedException) cause)
                            .getAllErrors()
                            .values()
                            .forEach(rejections::addAll));
        }

        assertThat(rejections).hasSizeBetween(1, 10).allMatch(AuthenticationException.class::isInstance);
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> execute("ALTER ROLE $k WITH PASSWORD = '$k'").wasApplied());
        await().atMost(PATIENCE).until(() -> StoreHealth.of(node).faults().isEmpty());
    }

    @Test
    void a_table_of_another_application_is_not_adopted() {
        execute("CREATE TABLE $k.event (id uuid PRIMARY KEY, title text)");

        assertThatThrownBy(this::check).hasMessageContaining(keyspace + ".event is not Muster's");
        assertThat(execute("SELECT table_name FROM system_schema.tables WHERE keyspace_name = '$k'")
                        .all())
                .hasSize(1);
    }

    @Test
    void a_node_has_a_fault_for_as_long_as_its_writes_are_refused() {
        ActorSystem node = startNode();
        JournalClient writer = JournalClient.recovered(node, "Account|a");
        execute("REVOKE MODIFY ON KEYSPACE $k FROM $k");
        execute("REVOKE MODIFY ON TABLE $k.event FROM $k"); // The creator of a table has all rights on it.

        writer.refusal(1);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(StoreHealth.of(node).faults())
                        .singleElement()
                        .asString()
                        .contains("Grant it SELECT and MODIFY"));

        execute("GRANT MODIFY ON KEYSPACE $k TO $k");
        await().atMost(PATIENCE).until(() -> StoreHealth.of(node).faults().isEmpty());
    }

    @Test
    void no_query_and_no_compacted_file_has_erased_events() throws IOException {
        check();
        execute("UPDATE $k.store SET partition_events = 2 WHERE name = 'muster'");
        JournalClient writer = JournalClient.recovered(startNode(), "Diary|a");
        for (int number = 1; number <= 5; number++) {
            writer.write(number, List.of("a secret"));
        }
        assertThat(countCommitsWith("a secret")).isEqualTo(1); // Only the first write of an owner is conditional.

        writer.deleteTo(JournalGenerations.SPAN);

        assertThat(countCommitsWith("a secret")).isZero();
        nodetool.compact(keyspace);
        nodetool.compact("system");
        assertThat(findDataFilesWith("a secret")).isEmpty();
    }

    @Test
    void erased_events_leave_repaired_files_only_if_a_repair_precedes_the_compaction() throws IOException {
        check();
        JournalClient writer = JournalClient.recovered(startNode(), "Diary|a");
        writer.write(1, List.of("an old confession"));
        nodetool.markRepaired(keyspace, "event");
        writer.deleteTo(JournalGenerations.SPAN);

        nodetool.compact(keyspace);
        nodetool.compact("system");
        assertThat(findDataFilesWith("an old confession")).isNotEmpty();

        nodetool.markRepaired(keyspace, "event");
        nodetool.compact(keyspace);
        assertThat(findDataFilesWith("an old confession")).isEmpty();
    }

    private static List<Path> findDataFilesWith(String text) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory.resolve("data"))) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith("Data.db")).toList()) {
                if (new String(Files.readAllBytes(file), ISO_8859_1).contains(text)) {
                    found.add(file);
                }
            }
        }
        return found;
    }

    @Test
    void a_backup_is_restored_as_the_manual_says_and_stops_the_nodes_that_kept_running() throws IOException {
        ActorSystem forgotten = startNode();
        JournalClient writer = JournalClient.recovered(forgotten, "Account|a");
        writer.write(1, Collections.nCopies(3, "before"));
        nodetool.snapshot(keyspace, "backup");
        long countInBackup = readCount();
        writer.write(4, List.of("after"));
        await().atMost(PATIENCE).until(() -> readCount() > countInBackup);

        restore();

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(StoreHealth.of(forgotten).faults())
                        .singleElement()
                        .asString()
                        .contains("DAMAGED", "a backup was restored"));
        assertThat(JournalClient.unrecovered(forgotten, "Account|a").recoveryFailure(1))
                .hasMessageContaining("a backup was restored");
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThatThrownBy(this::check).hasMessageContaining("muster ctl restored"));

        stopNodes();
        execute("DELETE FROM $k.store WHERE name = 'detected_loss'");
        JournalClient.recovered(startNode(), "Account|a", 3).write(4, List.of("again"));
        assertThat(StoreHealth.of(nodes.get(0)).faults()).isEmpty();
    }

    private void restore() throws IOException {
        for (String table : TABLES) {
            execute("TRUNCATE $k." + table);
            try (Stream<Path> folders = Files.list(directory.resolve("data").resolve(keyspace))) {
                Path backup = folders.filter(
                                folder -> folder.getFileName().toString().startsWith(table + "-"))
                        .findFirst()
                        .orElseThrow()
                        .resolve("snapshots")
                        .resolve("backup");
                nodetool.importTable(keyspace, table, backup.toString());
            }
        }
    }

    /** Returns how often the nodes have noted that they wrote. */
    private long readCount() {
        return execute("SELECT name, made_second FROM $k.store").all().stream()
                .filter(row -> row.getString(0).startsWith("node-"))
                .mapToLong(row -> row.getLong(1))
                .sum();
    }

    private long countCommitsWith(String text) {
        return execute("SELECT most_recent_commit FROM system.paxos").all().stream()
                .filter(row -> !row.isNull(0)
                        && ISO_8859_1.decode(row.getByteBuffer(0)).toString().contains(text))
                .count();
    }

    private ResultSet execute(String cql) {
        return admin.execute(
                SimpleStatement.newInstance(cql.replace("$k", keyspace)).setTimeout(PATIENCE));
    }

    private void check() {
        CassandraStore.check(configOf(keyspace, keyspace).withFallback(ConfigFactory.load()));
    }

    private ActorSystem startNode() {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(this::check);
        ActorSystem node = PluginFixture.start(configOf(keyspace, keyspace));
        nodes.add(node);
        return node;
    }

    private static Config configOf(String keyspace, String role) {
        return ConfigFactory.parseString(
                        "datastax-java-driver.advanced.auth-provider { class = PlainTextAuthProvider, username = %1$s, password = %1$s }"
                                .formatted(role))
                .withFallback(TestCassandra.keyspace(keyspace, server.address()));
    }
}
