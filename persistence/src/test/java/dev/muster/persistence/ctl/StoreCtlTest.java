package dev.muster.persistence.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.postgresql.PostgresqlWitness;
import dev.muster.persistence.postgresql.TestPostgresql;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.postgresql.PostgresqlServer;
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
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class StoreCtlTest {
    private static final Map<String, String> POSTGRESQL_NODE = Map.of("MUSTER_STORE", "postgresql");

    @TempDir
    Path folder;

    @Test
    void schema_means_cassandra_unless_postgresql_is_selected() throws Exception {
        assertThat(run("schema", "--print")).contains("CREATE KEYSPACE");
        assertThat(run(Map.of("MUSTER_STORE", "sqlite"), "schema", "--print")).contains("CREATE KEYSPACE");
        assertThat(run(POSTGRESQL_NODE, "schema", "--print", "--keyspace", "shop"))
                .contains("CREATE KEYSPACE");
        assertThat(run(POSTGRESQL_NODE, "schema", "--print"))
                .startsWith("BEGIN;")
                .endsWith("COMMIT;");
        assertThat(run("schema", "--print", "--store", "postgresql", "--no-transaction"))
                .startsWith("-- ")
                .doesNotContain("COMMIT;");
    }

    @Test
    void a_url_in_the_environment_selects_postgresql_unless_a_node_would_keep_its_sqlite_store() throws Exception {
        apply("by_url");
        Map<String, String> variables = Map.of(
                "MUSTER_PERSISTENCE_POSTGRESQL_URL", TestPostgresql.sharedUrl(),
                "MUSTER_PERSISTENCE_POSTGRESQL_SCHEMA", "by_url",
                "MUSTER_DATA", folder.toString());
        recordTwoMembers("by_url");

        assertThat(run(variables, "cluster", "show", "shop")).contains("2 voting members");

        SqliteFile.check(folder.resolve("journal.db"));
        assertThatThrownBy(() -> run(variables, "cluster", "show", "shop")).hasMessageContaining("has no record");
        assertThat(run(variables, "schema", "--print")).startsWith("BEGIN;");
    }

    @Test
    void rejects_the_options_of_another_store() {
        assertThatThrownBy(() -> run("schema", "--print", "--schema", "shop", "--copies", "3"))
                .hasMessage("--copies does not apply to the store postgresql");
        assertThatThrownBy(() -> run("cluster", "show", "shop", "--store", "sqlite", "--schema", "shop"))
                .hasMessage("--schema does not apply to the store sqlite");
    }

    @Test
    void options_override_variables_which_override_the_file() throws Exception {
        String file = config("muster.persistence.postgresql { schema = in_file, password = ${ONLY_ON_NODES} }");
        Map<String, String> variables =
                Map.of("MUSTER_STORE", "postgresql", "MUSTER_PERSISTENCE_POSTGRESQL_SCHEMA", "in_variable");

        assertThat(run(POSTGRESQL_NODE, "schema", "--print", "--config", file)).contains("\"in_file\".store");
        assertThat(run(variables, "schema", "--print", "--config", file)).contains("\"in_variable\".store");
        assertThat(run(variables, "schema", "--print", "--schema", "in_option")).contains("\"in_option\".store");
    }

    @Test
    void errors_do_not_quote_a_password() throws Exception {
        String url = "jdbc:postgresql://127.0.0.1:x/shop?password=s3cret";
        String malformed = config("muster.persistence.postgresql.password = s3cret!");

        assertThatThrownBy(() -> run("schema", "--apply", "--db", url))
                .hasMessageStartingWith("cannot use '--db")
                .hasMessageNotContaining("s3cret");
        assertThatThrownBy(() -> run("schema", "--apply", "--database", url))
                .hasMessageContaining("cannot parse")
                .hasMessageNotContaining("s3cret");
        assertThatThrownBy(() -> run(POSTGRESQL_NODE, "schema", "--apply", "--config", malformed))
                .hasMessageContaining("syntax error")
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void journal_copy_reaches_the_copy_command() {
        assertThatThrownBy(() -> run("journal", "copy")).hasMessageContaining("usage: muster ctl journal copy");
        assertThatThrownBy(() -> run("journal", "--data", "shop", "copy"))
                .hasMessageContaining("usage: muster ctl journal copy");
    }

    @Test
    void refuses_to_grant_to_every_role() {
        assertThatThrownBy(() -> run("schema", "--print", "--grant", "public"))
                .hasMessageStartingWith("cannot use '--grant public'");
    }

    @Test
    void applying_again_changes_nothing() throws Exception {
        String first = apply("repeated");

        assertThat(apply("repeated"))
                .isEqualTo(first)
                .contains("has Muster's tables")
                .doesNotContain("Raised");
    }

    @Test
    void apply_upgrades_version_1() throws Exception {
        execute(PostgresqlSchema.script("applied"));

        assertThat(apply("applied")).contains("Upgraded the schema", "version 2");

        assertThat(query("SELECT applied.schema_version()")).isEqualTo("2");
    }

    @Test
    void the_printed_script_upgrades_version_1_and_can_be_repeated() throws Exception {
        execute(PostgresqlSchema.script("scripted"));
        String identity = query("SELECT identity FROM scripted.store");
        String script = run("schema", "--print", "--schema", "scripted");

        execute(script);
        execute(script);

        assertThat(query("SELECT scripted.schema_version()")).isEqualTo("2");
        assertThat(query("SELECT identity FROM scripted.store")).isEqualTo(identity);
    }

    @Test
    void apply_raises_the_sequences_that_are_behind_their_rows() throws Exception {
        apply("replicated");
        execute("""
                INSERT INTO replicated.entity (key, epoch, owner, slice, id) VALUES (41, 1, 1, 0, 'a');
                INSERT INTO replicated.pending (batch, type, keys, nrs, slices) VALUES (1, 'a', '{}', '{}', '{}')""");

        assertThat(apply("replicated")).contains("replicated.entity.key to 41", "replicated.pending.batch to 1");

        assertThat(query("SELECT nextval('replicated.entity_key_seq')")).isEqualTo("42");
        assertThat(apply("replicated")).doesNotContain("Raised");
        assertThat(query("SELECT nextval('replicated.entity_key_seq')")).isEqualTo("43");
    }

    @Test
    void the_printed_script_grants_only_what_nodes_need() throws Exception {
        execute("CREATE ROLE \"muster \"\"node\"; CREATE SCHEMA printed; CREATE TABLE printed.history ()");

        execute(run("schema", "--print", "--schema", "printed", "--grant", "muster \"node"));

        assertThat(query("""
                SELECT has_table_privilege(r, 'printed.event', 'DELETE')
                    AND NOT has_table_privilege(r, 'printed.event', 'TRUNCATE')
                    AND NOT has_table_privilege(r, 'printed.store', 'INSERT, UPDATE, DELETE')
                    AND NOT has_table_privilege(r, 'printed.history', 'SELECT')
                    AND NOT has_schema_privilege(r, 'printed', 'CREATE')
                FROM (VALUES ('muster "node'::name)) role(r)""")).isEqualTo("t");
    }

    @Test
    void views_selects_their_schema_instead_of_the_stores() throws Exception {
        execute("CREATE ROLE view_node");
        String url = TestPostgresql.sharedUrl();

        execute(run("schema", "--print", "--views", "--schema", "by_script", "--grant", "view_node"));
        for (String schema : List.of("by_script", "by_command")) {
            assertThat(run(
                            "schema",
                            "--apply",
                            "--views",
                            "--schema",
                            schema,
                            "--grant",
                            "view_node",
                            "--database",
                            url))
                    .contains(schema + "_views");

            assertThat(query("SELECT has_table_privilege('view_node', '" + schema + "_views.view_row', 'DELETE')"))
                    .isEqualTo("t");
            assertThat(query("SELECT to_regnamespace('" + schema + "')")).isNull();
        }
    }

    @Test
    void the_granted_role_can_remove_a_lost_member() throws Exception {
        execute("CREATE ROLE ctl_operator LOGIN PASSWORD 'secret'");
        run(
                "schema",
                "--apply",
                "--database",
                TestPostgresql.sharedUrl(),
                "--schema",
                "granted",
                "--grant",
                "ctl_operator");
        execute("REVOKE ALL ON ALL FUNCTIONS IN SCHEMA granted FROM PUBLIC");
        recordTwoMembers("granted");
        Map<String, String> variables = Map.of(
                "MUSTER_STORE", "postgresql",
                "MUSTER_PERSISTENCE_POSTGRESQL_URL",
                        "jdbc:postgresql://127.0.0.1:" + TestPostgresql.server().port() + "/"
                                + PostgresqlServer.databaseOf(TestPostgresql.sharedUrl()),
                "MUSTER_PERSISTENCE_POSTGRESQL_USER", "ctl_operator",
                "MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD", "secret",
                "MUSTER_PERSISTENCE_POSTGRESQL_SCHEMA", "granted");
        String shortLeases = config(
                "short { lease = 1ms, guard = 1ms }, muster.downing { local = ${short}, lan = ${short}, wan = ${short} }");

        run(variables, "cluster", "without", "shop", "127.0.0.1:2", "--they-are-stopped", "--config", shortLeases);

        assertThat(run(variables, "cluster", "show", "shop"))
                .isEqualTo("The cluster shop (abc) has 1 voting members: 127.0.0.1:1.");
    }

    @Test
    void cluster_never_creates_the_tables() throws Exception {
        String url = TestPostgresql.sharedUrl();

        assertThatThrownBy(() -> run("cluster", "show", "shop", "--database", url, "--schema", "absent"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("does not have Muster's tables");

        assertThat(query("SELECT to_regnamespace('absent')")).isNull();
    }

    private static void recordTwoMembers(String schema) {
        PostgresqlSettings settings = PostgresqlSettings.from(
                ConfigFactory.parseMap(Map.of(PostgresqlSettings.ROOT + ".schema", schema))
                        .withFallback(TestPostgresql.shared())
                        .withFallback(ConfigFactory.defaultReference()),
                null);
        ClusterRecord record = ClusterRecord.NONE.next(
                0xabc,
                new TreeSet<>(List.of(new NodeId("127.0.0.1", 1, 11), new NodeId("127.0.0.1", 2, 12))),
                List.of());
        try (NodeThreads threads = NodeThreads.standalone("muster-postgresql");
                Database database = Database.open(settings, threads, () -> {})) {
            assertThat(new PostgresqlWitness(database, "shop").replace(record))
                    .succeedsWithin(Duration.ofMinutes(1))
                    .isEqualTo(record);
        }
    }

    private String config(String text) throws Exception {
        return Files.writeString(folder.resolve("application.conf"), text).toString();
    }

    private static String apply(String schema) throws Exception {
        return run("schema", "--apply", "--database", TestPostgresql.sharedUrl(), "--schema", schema);
    }

    private static void execute(String sql) {
        TestPostgresql.server().execute(PostgresqlServer.databaseOf(TestPostgresql.sharedUrl()), sql);
    }

    private static String query(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(TestPostgresql.sharedUrl());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            assertThat(row.next()).isTrue();
            return row.getString(1);
        }
    }

    private static String run(String... arguments) throws Exception {
        return run(Map.of(), arguments);
    }

    private static String run(Map<String, String> environment, String... arguments) throws Exception {
        return StoreCtl.run(List.of(arguments), environment).text();
    }
}
