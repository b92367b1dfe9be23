package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static dev.muster.persistence.view.ViewRows.EVERYTHING;
import static dev.muster.persistence.view.ViewRows.bodies;
import static dev.muster.persistence.view.ViewRows.commit;
import static dev.muster.persistence.view.ViewRows.purgeAll;
import static dev.muster.persistence.view.ViewRows.row;
import static dev.muster.persistence.view.ViewRows.tableWith;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.postgresql.FaultyProxy.Fault;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.ViewSchema;
import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.persistence.view.ViewStore.Table;
import dev.muster.postgresql.PgBouncer;
import dev.muster.postgresql.PostgresqlServer;
import java.sql.Connection;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the schema, the plans and the failure handling of views, in a store and on a data source. */
@Tag("slow")
class PostgresqlViewFaultTest {
    enum Variant {
        STORE,
        DATA_SOURCE
    }

    private static final String COUNT_SCHEMAS = "SELECT count(*) FROM pg_namespace WHERE nspname = 'muster_views'";
    private static final String COUNT_SLEEPERS =
            "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'";

    private final String url = TestPostgresql.server().createDatabase();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @ParameterizedTest
    @EnumSource
    void only_an_open_creates_the_schema_even_if_nodes_race(Variant variant) {
        List<ViewStore> nodes =
                Stream.generate(() -> open(variant, url)).limit(3).toList();
        for (ViewStore node : nodes) {
            assertThat(get(node.listTables())).isEmpty();
            assertThat(get(node.purge())).isFalse();
        }
        assertThat(sql(url, COUNT_SCHEMAS)).isZero();

        List<CompletableFuture<Table>> opened =
                nodes.stream().map(node -> node.open("view")).toList();

        assertThat(opened.stream().map(StoreClient::get).distinct()).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void names_the_command_if_it_must_not_create_the_schema(Variant variant) {
        sql(url, PostgresqlSchema.completeScript("muster"));
        ViewStore store = open(variant, url, "create-schema = off");

        assertThat(failureOf(store.open("view")))
                .hasMessageContainingAll("create-schema is off", "muster ctl schema --apply --views");

        sql(url, ViewSchema.DEFAULT.script());
        assertThat(get(store.open("view")).step()).isZero();
    }

    @Test
    void a_user_who_may_not_create_the_schema_needs_only_the_printed_grants() {
        String role = PostgresqlServer.databaseOf(url);
        sql(url, "CREATE ROLE " + role + " LOGIN PASSWORD 'secret'");
        sql(url, "ALTER DEFAULT PRIVILEGES REVOKE ALL ON FUNCTIONS FROM PUBLIC");
        ViewStore store = open(Variant.DATA_SOURCE, url.replaceFirst("\\?.*", "?password=secret&user=" + role));

        assertThat(failureOf(store.open("view"))).hasMessageContainingAll("may not", "--print --views --grant");
        sql(url, ViewSchema.DEFAULT.script());
        assertThat(failureOf(store.open("view"))).hasMessageContainingAll("may not", "--print --views --grant");
        sql(url, ViewSchema.DEFAULT.grants(role));

        Table table = tableWith(store, row("a", 1, "A"));
        assertThat(bodies(store, table, 0)).containsExactly("A");
        get(store.retire(table.id()));
        purgeAll(store);
        assertThat(sql(url, "SELECT count(*) FROM muster_views.view_row")).isZero();
    }

    @Test
    void refuses_the_schema_of_a_later_release() {
        sql(url, ViewSchema.DEFAULT.script() + "UPDATE muster_views.view_schema SET version = 2");

        assertThat(failureOf(open(Variant.STORE, url).open("view"))).hasMessageContaining("format version 2");
    }

    @Test
    void stores_with_the_longest_names_get_different_schemas_for_their_views() {
        List<String> names = Stream.of("a".repeat(63), "a".repeat(62) + "b", "a".repeat(57))
                .map(schema -> new ViewSchema(schema).name())
                .toList();

        assertThat(names).doesNotHaveDuplicates().allMatch(name -> name.length() == 63 && name.endsWith("_views"));
    }

    @ParameterizedTest
    @EnumSource
    void dropping_the_schema_retires_all_tables(Variant variant) {
        ViewStore store = open(variant, url);
        Table table = tableWith(store, row("a", 1, "A"));

        sql(url, "DROP SCHEMA muster_views CASCADE");

        assertThat(get(commit(store, table))).isEmpty();
        assertThat(bodies(store, tableWith(store, row("b", 1, "B")), 0)).containsExactly("B");
        assertThat(get(store.scan(table.id(), 0, EVERYTHING, false, 1))).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void a_commit_whose_response_is_lost_succeeds_once(Variant variant) throws Exception {
        FaultyProxy proxy = closeLater(new FaultyProxy(TestPostgresql.server().port()));
        ViewStore store = open(variant, proxy.route(url));
        Table table = tableWith(store);

        CompletableFuture<Optional<Table>> result =
                proxy.inject(Fault.LOST_RESPONSE, "commit_step", () -> commit(store, table, row("a", 1, "A")));
        proxy.allowReconnect();

        assertThat(get(result).orElseThrow().step()).isEqualTo(table.step() + 1);
    }

    @ParameterizedTest
    @EnumSource
    void the_lock_of_a_client_that_froze_before_its_commit_is_released(Variant variant) throws Exception {
        FaultyProxy proxy = closeLater(new FaultyProxy(TestPostgresql.server().port()));
        ViewStore frozen = open(variant, proxy.route(url));
        ViewStore other = open(variant, url, "timeout = 2s");
        Table table = tableWith(frozen);

        var unused = proxy.inject(Fault.LOST_COMMIT, "commit_step", () -> commit(frozen, table, row("a", 1, "A")));

        eventually().ignoreExceptions().until(() -> get(other.write(table.id(), List.of(row("b", 1, "B")))));
        assertThat(bodies(other, table, 0)).containsExactly("B");
        proxy.allowReconnect();
    }

    @ParameterizedTest
    @EnumSource
    void slow_counts_are_canceled_and_delay_neither_pages_nor_writes(Variant variant) {
        ViewStore store = open(variant, url);
        Table table = tableWith(store, row("a", 1, "A"));
        sql(url, """
                CREATE OR REPLACE FUNCTION muster_views.count_k0(target bigint, lows bytea[], highs bytea[])
                RETURNS TABLE (problems bigint, total bigint) LANGUAGE sql AS 'SELECT 0, 0 FROM pg_sleep(600)'""");
        List<CompletableFuture<?>> counts = Stream.<CompletableFuture<?>>generate(
                        () -> store.count(table.id(), 0, EVERYTHING))
                .limit(5)
                .toList();
        eventually().until(() -> sql(url, COUNT_SLEEPERS) == 1);

        assertThat(get(commit(store, table, row("b", 1, "B")))).isPresent();
        assertThat(bodies(store, table, 0)).containsExactly("A", "B");

        assertThat(counts).noneMatch(CompletableFuture::isDone);
        assertThat(counts).allMatch(count -> failureOf(count) instanceof TimeoutException);
        eventually().until(() -> sql(url, COUNT_SLEEPERS) == 0);
    }

    @Test
    void borrowed_connections_are_returned_as_they_were() throws Exception {
        PlainPool pool = closeLater(new PlainPool(url));
        ViewStore store = PostgresqlViewStore.on(pool, startSystem());

        bodies(store, tableWith(store, row("a", 1, "A")), 0);

        assertThat(pool.idle).hasSize(1);
        Connection connection = pool.idle.element();
        assertThat(connection.getAutoCommit()).isFalse();
        assertThat(connection.getNetworkTimeout()).isZero();
        assertThat(connection.getTransactionIsolation()).isEqualTo(Connection.TRANSACTION_SERIALIZABLE);
        assertThat(connection
                        .createStatement()
                        .executeQuery(
                                "SELECT FROM pg_settings WHERE source = 'session' AND name !~ 'transaction_|application_name|extra_float'")
                        .next())
                .isFalse();
    }

    @Test
    void works_through_a_pooler_in_transaction_mode() {
        PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        PgBouncer pooler = closeLater(PgBouncer.start(TestPostgresql.server()));
        ViewStore store = open(Variant.STORE, pooler.url(PostgresqlServer.databaseOf(url)));

        for (int round = 0; round < 12; round++) {
            assertThat(bodies(store, tableWith(store, row("a", 1, "A", "key")), 1))
                    .containsExactly("A");
        }
    }

    @ParameterizedTest
    @EnumSource
    void follows_a_failover(Variant variant) {
        PostgresqlServer primary = closeLater(PostgresqlServer.start());
        PostgresqlServer standby = closeLater(primary.startStandby(true));
        ViewStore store = open(variant, PostgresqlServer.multiHostUrl("postgres", primary, standby));
        Table table = tableWith(store, row("a", 1, "A"));

        primary.kill();
        standby.promote();

        assertThat(get(commit(store, table, row("b", 1, "B")))).isPresent();
        assertThat(bodies(store, table, 0)).containsExactly("A", "B");
    }

    @Test
    void statistics_hold_no_ids_keys_or_bodies() {
        ViewStore store = open(Variant.STORE, url);
        tableWith(
                store,
                IntStream.range(0, 200)
                        .mapToObj(i -> row("id" + i, 1, "body", "key" + i))
                        .toArray(Row[]::new));

        sql(url, "ANALYZE");

        try (SqlClient client = new SqlClient(url)) {
            assertThat(client.run("SELECT attname FROM pg_stats WHERE tablename LIKE 'view_row%'"))
                    .containsExactlyInAnyOrder("table_id", "version");
        }
    }

    @Test
    void queries_read_few_pages_whenever_their_plans_and_statistics_were_made() {
        ViewStore store = open(Variant.DATA_SOURCE, url);
        long table = tableWith(store).id();
        List<String> queries =
                new ArrayList<>(List.of("SELECT * FROM muster_views.count_k1(" + table + ", '{a1000}', '{a1001}')"));
        for (int variant = 0; variant < 4; variant++) {
            queries.add(pageQuery(table, variant / 2, variant % 2 == 0, List.of(range("a", "b"))));
            queries.add(pageQuery(table, variant / 2, variant % 2 == 0, List.of(range("a", "b"), range("b", "c"))));
        }
        sql(url, "ALTER TABLE muster_views.view_row SET (autovacuum_enabled = off); ANALYZE");
        SqlClient early = closeLater(new SqlClient(url));
        queries.forEach(early::run);

        sql(url, """
                INSERT INTO muster_views.view_row (table_id, version, id, body, k0, k1)
                SELECT %d, 1, id, CASE WHEN is_live THEN id END, CASE WHEN is_live THEN id END, CASE WHEN is_live THEN id END
                FROM generate_series(1, 100000) n, LATERAL (SELECT convert_to('a' || n, 'UTF8') id, n::text ~ '^[2-7]' is_live) r
                """.formatted(table));

        assertFewPages(early, queries);
        assertFewPages(closeLater(new SqlClient(url)), queries);
        sql(url, "ANALYZE");
        assertFewPages(early, queries);
    }

    @Test
    void a_page_costs_the_same_beside_an_old_snapshot() {
        long table = tableWith(open(Variant.DATA_SOURCE, url)).id();
        SqlClient reader = closeLater(new SqlClient(url));
        String page = pageQuery(table, 1, false, List.of(range("a", "b")));
        assertFewPages(reader, List.of(page));
        long before = reader.pagesOf(page);
        closeLater(new SqlClient(url)).run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");

        sql(
                url,
                "DO $$ BEGIN FOR i IN 1..5000 LOOP UPDATE muster_views.view_table SET step = step + 1; END LOOP; END $$");

        assertThat(reader.pagesOf(page)).isLessThanOrEqualTo(before + 2);
    }

    private static ViewStore.Range range(String from, String to) {
        return new ViewStore.Range(from.getBytes(UTF_8), to.getBytes(UTF_8), 0);
    }

    /** Returns the statement of a page with its arguments as literals. */
    private static String pageQuery(long table, int index, boolean isDescending, List<ViewStore.Range> ranges) {
        ViewPageQuery query = ViewPageQuery.of(table, index, ranges, isDescending, 10);
        String sql = query.sql();
        for (Object argument : query.arguments()) {
            sql = sql.replaceFirst("\\?", literalOf(argument));
        }
        return sql;
    }

    private static String literalOf(Object argument) {
        if (argument instanceof byte[] bytes) {
            return "'" + new String(bytes, UTF_8) + "'::bytea";
        } else if (argument instanceof byte[][] keys) {
            return "ARRAY"
                    + Arrays.stream(keys)
                            .map(PostgresqlViewFaultTest::literalOf)
                            .toList();
        }
        return argument instanceof int[] numbers ? "ARRAY" + Arrays.toString(numbers) : argument.toString();
    }

    private static void assertFewPages(SqlClient client, List<String> queries) {
        client.run(ViewPageQuery.PLANNER_SETTINGS.replace("true", "false"));
        for (String query : queries) {
            client.run(query);
            assertThat(client.pagesOf(query)).as(query).isLessThan(40);
        }
    }

    private ViewStore open(Variant variant, String databaseUrl, String... settings) {
        if (variant == Variant.STORE) {
            return closeLater(new StoreClient(databaseUrl, settings))
                    .store
                    .viewStore()
                    .orElseThrow();
        }
        return PostgresqlViewStore.on(closeLater(new PlainPool(databaseUrl)), startSystem(settings));
    }

    private ActorSystem startSystem(String... settings) {
        ActorSystem system = PluginFixture.start(
                ConfigFactory.parseString(String.join("\n", settings)).atPath(PostgresqlSettings.ROOT));
        resources.push(() -> PluginFixture.stop(system));
        return system;
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }
}
