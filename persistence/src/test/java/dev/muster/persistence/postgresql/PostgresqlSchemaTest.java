package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.begin;
import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.StartupCheck;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.postgresql.PostgresqlServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Upgrades a schema that has version 1. */
@Tag("real-time")
@Tag("extended")
class PostgresqlSchemaTest {
    private static final String UPGRADE = PostgresqlSchema.upgradeScript("muster");
    private static final String COUNT_STATISTICS =
            "SELECT count(*) FROM pg_stats WHERE schemaname = 'muster' AND attname = 'body'";

    private final Logger logger =
            (Logger) LoggerFactory.getLogger("dev.muster.persistence.postgresql.connection.SchemaUpgrader");
    private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    private String url;

    @BeforeEach
    void createVersion1() {
        url = TestPostgresql.server().createDatabase();
        sql(url, PostgresqlSchema.script("muster"));
        warnings.list = new CopyOnWriteArrayList<>();
        warnings.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(warnings);
    }

    @AfterEach
    void stopCapturing() {
        logger.detachAppender(warnings);
        logger.setLevel(null);
    }

    @Test
    void nodes_that_start_at_once_upgrade_the_schema_and_a_migration_tool_can_follow() {
        List<CompletableFuture<?>> starts = IntStream.range(0, 4)
                .<CompletableFuture<?>>mapToObj(
                        i -> CompletableFuture.runAsync(() -> check(url), task -> new Thread(task).start()))
                .toList();
        starts.forEach(StoreClient::get);

        assertThat(isUpgraded()).isTrue();
        sql(url, UPGRADE);
        assertThat(sql(url, "SELECT version FROM muster.store")).isOne();
    }

    @Test
    void the_upgrade_removes_the_sampled_bodies_and_keeps_the_tables_as_they_are() {
        gatherStatistics();
        sql(url, "ALTER TABLE muster.event ALTER body SET STORAGE EXTERNAL, ALTER body SET COMPRESSION pglz");
        String files =
                "SELECT sum(relfilenode::bigint) FROM pg_class WHERE relname ~ '^(event|snapshot|state)(_pkey)?$'";
        long formerFiles = sql(url, files);

        check(url);

        assertThat(sql(url, COUNT_STATISTICS)).isZero();
        sql(url, "ANALYZE muster.event, muster.snapshot, muster.state");
        assertThat(sql(url, COUNT_STATISTICS)).isZero();
        assertThat(sql(url, files)).isEqualTo(formerFiles);
        assertThat(sql(url, """
                SELECT count(*) FROM pg_attribute
                WHERE attrelid = 'muster.event'::regclass AND attstorage = 'e' AND attcompression = 'p'""")).isOne();
    }

    @Test
    @Tag("slow")
    void samples_that_a_view_on_a_body_has_kept_are_a_risk_until_they_are_deleted() {
        gatherStatistics();
        sql(url, "CREATE VIEW sizes AS SELECT octet_length(body) FROM muster.state");

        List<Risk> risks = check(url);

        assertThat(isUpgraded()).isTrue();
        assertThat(risks).map(Risk::name).containsExactly("sampled-bodies");
        sql(url, risks.get(0).description().replaceFirst(".* run: ", ""));
        assertThat(sql(url, COUNT_STATISTICS)).isZero();
        assertThat(check(url)).isEmpty();
    }

    @Test
    @Tag("slow")
    void beside_a_dump_a_node_works_on_version_1_and_upgrades_afterward() throws SQLException {
        gatherStatistics();
        try (Connection dump = begin(url, "LOCK muster.event, muster.writer IN ACCESS SHARE MODE")) {
            assertThat(check(url)).isEmpty();
            try (StoreClient node = new StoreClient(url)) {
                assertWorks(node, "before");
                eventually().until(() -> !warnings.list.isEmpty());
                assertThat(isUpgraded()).isFalse();

                dump.rollback();

                eventually().until(node.store.database()::isSchemaUpgraded);
                assertWorks(node, "after");
            }
        }
        assertThat(warnings.list).singleElement().asString().contains("pg_dump", "retries");
    }

    @Test
    @Tag("slow")
    void neither_a_failed_nor_a_successful_upgrade_fails_a_write() throws SQLException {
        gatherStatistics();
        try (StoreClient node = new StoreClient(url, "create-schema = off");
                WriteLoad load = new WriteLoad(node)) {
            load.awaitWrites(100);
            try (Connection dump = begin(url, "LOCK muster.state IN ACCESS SHARE MODE")) {
                assertThatThrownBy(() -> sql(url, UPGRADE)).hasMessageContaining("lock timeout");
                dump.rollback();
            }
            load.awaitWrites(100);

            eventually().ignoreExceptions().until(() -> sql(url, UPGRADE) == 0);

            eventually().until(node.store.database()::isSchemaUpgraded);
            load.awaitWrites(100);
            assertThat(load.failedWrites()).isZero();
            load.verify();
        }
    }

    @Test
    @Tag("slow")
    void a_node_that_may_not_upgrade_logs_the_command_and_notices_the_upgrade() {
        String user = createRole("node");
        sql(url, """
                REVOKE ALL ON ALL FUNCTIONS IN SCHEMA muster FROM PUBLIC;
                GRANT USAGE ON SCHEMA muster TO ROLE;
                GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA muster TO ROLE;
                GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA muster TO ROLE""".replace("ROLE", user));
        assertThat(check(urlOf(user))).map(Risk::name).containsExactly("outdated-schema");
        try (StoreClient node = new StoreClient(urlOf(user))) {
            assertWorks(node, "before");
            eventually().until(() -> !warnings.list.isEmpty());

            sql(url, UPGRADE);

            eventually().until(node.store.database()::isSchemaUpgraded);
            assertWorks(node, "after");
        }
        assertThat(check(urlOf(user))).isEmpty();
        assertThat(warnings.list).singleElement().asString().contains("muster ctl schema --apply");
        assertThat(sql(url, """
                SELECT count(*) FROM pg_proc
                WHERE pronamespace = 'muster'::regnamespace AND has_function_privilege('public', oid, 'EXECUTE')""")).isZero();
    }

    @Test
    @Tag("slow")
    void new_objects_belong_to_the_owner_of_the_tables_even_if_an_administrator_upgrades() {
        String owner = createRole("owner");
        sql(url, "DROP SCHEMA muster CASCADE; CREATE SCHEMA muster AUTHORIZATION " + owner);
        sql(urlOf(owner), PostgresqlSchema.script("muster"));

        sql(url, UPGRADE);

        assertThat(sql(url, """
                SELECT count(*) FROM (
                    SELECT relowner FROM pg_class WHERE relnamespace = 'muster'::regnamespace
                    UNION SELECT proowner FROM pg_proc WHERE pronamespace = 'muster'::regnamespace) owners""")).isOne();
    }

    @Test
    @Tag("slow")
    void a_node_does_not_upgrade_if_the_settings_forbid_it() {
        assertThat(check(url, "create-schema = off"))
                .singleElement()
                .asString()
                .contains("outdated-schema", "ctl schema --apply");

        assertThat(isUpgraded()).isFalse();
    }

    @Test
    @Tag("slow")
    void the_script_keeps_the_lock_timeout_of_the_transaction_that_it_runs_in() throws SQLException {
        try (Connection migration = begin(url, "SET LOCAL lock_timeout = '7s'; " + UPGRADE);
                var setting = migration.createStatement().executeQuery("SHOW lock_timeout")) {
            setting.next();

            assertThat(setting.getString(1)).isEqualTo("7s");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_renamed_schema_is_refused(boolean isUpgraded) {
        if (isUpgraded) {
            sql(url, UPGRADE);
        }
        sql(url, "ALTER SCHEMA muster RENAME TO muster_old");
        check(url);

        assertThatThrownBy(() -> check(url, "schema = muster_old")).hasMessageContaining("was created as muster,");
    }

    @Test
    @Tag("slow")
    void the_script_refuses_a_renamed_schema() {
        sql(url, "ALTER SCHEMA muster RENAME TO muster_old");

        assertThatThrownBy(() -> sql(url, PostgresqlSchema.upgradeScript("muster_old")))
                .hasMessageContaining("has been renamed");
    }

    private void gatherStatistics() {
        sql(url, """
                INSERT INTO muster.event SELECT -i, 1, true, int4send(i) FROM generate_series(1, 9) i;
                INSERT INTO muster.snapshot SELECT int4send(i), 1, 1, int4send(i) FROM generate_series(1, 9) i;
                INSERT INTO muster.state (id, epoch, owner, body)
                SELECT int4send(i), 1, 1, int4send(i) FROM generate_series(1, 9) i;
                ANALYZE muster.event, muster.snapshot, muster.state""");
        assertThat(sql(url, COUNT_STATISTICS)).isEqualTo(3);
    }

    private static void assertWorks(StoreClient node, String type) {
        EntityJournal journal = node.own(type + "|1");
        get(node.append(journal, 1, "a"));
        get(node.append(journal, 2, "b", "c"));
        get(node.writeState(type + "|2", node.ownState(type + "|2"), 1, "s"));

        assertThat(get(node.read(type, EventOffset.START, 3))).hasSize(3);
        assertThat(node.recoverState(type + "|2")).isEqualTo("s");
        get(journal.deleteTo(JournalGenerations.SPAN));
        assertThat(node.replay(type + "|1")).isEmpty();
    }

    private boolean isUpgraded() {
        try (Connection connection = DriverManager.getConnection(url)) {
            return PostgresqlSchema.isUpgraded(connection, "muster");
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    private String createRole(String prefix) {
        String role = prefix + "_" + PostgresqlServer.databaseOf(url);
        sql(url, "CREATE ROLE " + role + " LOGIN PASSWORD 'secret'");
        return role;
    }

    private String urlOf(String role) {
        return url.replaceFirst("\\?.*", "?user=" + role + "&password=secret");
    }

    private static List<Risk> check(String url, String... settings) {
        return StartupCheck.run(PostgresqlSettings.from(StoreClient.config(url, settings), null))
                .risks();
    }
}
