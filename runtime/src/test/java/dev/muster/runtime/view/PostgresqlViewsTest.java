package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.ViewPage;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("real-time")
@Tag("extended")
class PostgresqlViewsTest extends NodeViewsContract {
    private String url;

    @BeforeEach
    void createDatabase() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        url = PostgresqlServer.shared().createDatabase();
    }

    @Override
    Node.Builder withStore(Node.Builder builder) {
        return builder.postgresql(url);
    }

    @Test
    void a_damaged_state_is_listed_and_does_not_hold_up_the_build() throws SQLException {
        try (Node node = builder().start()) {
            node.entity(Profile.class, "ann").await(new Profile.Rename("Annie"));
            node.entity(Profile.class, "bob").await(new Profile.Rename("Bobby"));
        }
        execute("UPDATE muster.state SET body = substring(body FROM 1 FOR 3) WHERE id = 'Profile|bob'::bytea");

        try (Node node = builder().view(NICKNAMES).start()) {
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
            ViewPage<String> page = get(node.view(NICKNAMES).page(5));
            assertThat(page.values()).containsExactly("Annie");
            assertThat(page.failedEntities()).isEqualTo(1);
        }
    }

    @Test
    void an_idle_view_catches_up_after_its_tables_were_set_back() throws SQLException {
        try (Node node = builder().view(Lot.OPEN).start()) {
            node.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
            awaitIds(node, "a");
            execute("CREATE TABLE earlier AS SELECT * FROM muster_views.view_table");
            node.entity(Lot.class, "b").await(new Lot.Offer("ann", 1));
            awaitIds(node, "a", "b");

            execute("""
                    UPDATE muster_views.view_table SET (step, log_offset) = (SELECT step, log_offset FROM earlier);
                    DELETE FROM muster_views.view_row WHERE get_byte(body, 2) = ascii('b')""");

            awaitIds(node, "a", "b");
        }
    }

    @Test
    void an_idle_view_is_rebuilt_after_its_schema_was_dropped() throws SQLException {
        try (Node node = builder().view(Lot.OPEN).start()) {
            node.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
            awaitIds(node, "a");

            execute("DROP SCHEMA muster_views CASCADE");

            awaitIds(node, "a");
        }
    }

    @Test
    void a_view_counts_as_building_while_its_table_is_lost() throws SQLException {
        try (Node node = builder().view(Lot.OPEN).start()) {
            awaitBuilding(node, 0);

            execute("""
                    ALTER FUNCTION muster_views.open_table RENAME TO hidden;
                    UPDATE muster_views.view_table SET name = NULL""");
            awaitBuilding(node, 1);

            execute("ALTER FUNCTION muster_views.hidden RENAME TO open_table");
            awaitBuilding(node, 0);
        }
    }

    @Test
    void a_data_source_that_forces_binary_transfer_can_create_the_schemas() {
        PGSimpleDataSource binary = new PGSimpleDataSource();
        binary.setUrl(url + "&prepareThreshold=-1");

        try (Node node = Node.named("views")
                .port(0)
                .postgresql(binary)
                .entity(Lot.class, Lot::new)
                .view(Lot.OPEN)
                .start()) {
            node.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));

            awaitIds(node, "a");
        }
    }

    private static void awaitBuilding(Node node, int value) {
        await().atMost(PATIENCE)
                .during(Duration.ofSeconds(1))
                .until(() -> node.metrics().stream()
                        .anyMatch(metric -> metric.name().equals("muster_view_building")
                                && metric.values().containsValue((double) value)));
    }

    private static void awaitIds(Node node, String... ids) {
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> get(node.view(Lot.OPEN).page(5)).ids().equals(List.of(ids)));
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
