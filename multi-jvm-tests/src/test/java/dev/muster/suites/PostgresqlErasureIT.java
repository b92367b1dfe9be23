package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterTest;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what remains in PostgreSQL after an entity is erased, and after the kit has closed the cluster. */
@Tag("slow")
class PostgresqlErasureIT extends PostgresqlFixture {
    private static final String SCHEMAS = "SELECT nspname FROM pg_namespace WHERE nspname LIKE 'muster%'";

    @Test
    @ClusterTest(nodes = 1, setup = ErasureScenario.class)
    void an_erased_id_starts_a_new_generation_and_no_old_data_remains(Cluster cluster) {
        String schema = query(SCHEMAS).get(0);

        ErasureScenario.run(
                cluster,
                table -> query("SELECT encode(id || body, 'escape') FROM " + schema + "." + table
                        + (table.equals("event") ? " LEFT JOIN " + schema + ".entity USING (key)" : "")));
    }

    @Test
    @ClusterTest(nodes = 1, setup = ProjectionErasureScenario.class)
    void a_consumer_gets_each_erasure_in_order_with_the_events(Cluster cluster) {
        ProjectionErasureScenario.run(cluster);
    }

    @AfterAll
    void requireSchemaDropped() {
        if (primary != null) {
            assertThat(query(SCHEMAS)).isEmpty();
        }
    }

    private List<String> query(String sql) {
        try (Connection connection = DriverManager.getConnection(primary.url());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            List<String> values = new ArrayList<>();
            while (row.next()) {
                values.add(row.getString(1));
            }
            return values;
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }
}
