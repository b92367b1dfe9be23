package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Upgrades a PostgreSQL schema that {@link FormerMuster#WITH_POSTGRESQL} has created, some time after a full stop.
 * The current nodes add work on both schema versions.
 */
@Tag("slow")
class SchemaUpgradeInFlightIT extends PostgresqlFixture {
    @BeforeAll
    static void prepare() throws IOException, InterruptedException, SQLException {
        Views.clear("schema");
        FormerMuster.unpack(FormerMuster.WITH_POSTGRESQL);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = WorkInFlight.Setup.class,
            release = FormerMuster.WITH_POSTGRESQL,
            jvmFlags = {"-D" + Views.NAME + "=schema", DowningFlags.LATE, DowningFlags.PATIENT})
    void work_in_flight_finishes_once_when_the_schema_is_upgraded_under_running_nodes(Cluster cluster)
            throws SQLException, IOException {
        cluster.awaitAllUp();
        ClusterNode n1 = cluster.node("n1");
        ClusterNode n2 = cluster.node("n2");
        String schema =
                n1.call(node -> node.system().settings().config().getString("muster.persistence.postgresql.schema"));
        WorkInFlight work = new WorkInFlight(cluster, WorkInFlight.Repeats.NONE);
        long formerToken = UpgradeInFlightIT.acquireLock(n1);
        work.add(n1);

        try (Connection dump = DriverManager.getConnection(primary.url());
                Statement statement = dump.createStatement()) {
            statement.execute("ANALYZE " + schema + ".event");
            dump.setAutoCommit(false);
            statement.execute("LOCK " + schema + ".event IN ACCESS SHARE MODE");
            cluster.nodes().forEach(ClusterNode::stop);
            cluster.nodes().forEach(node -> node.restart(Release.present()));
            cluster.awaitAllUp();
            work.add(n2);
            assertThat(isUpgraded(schema)).as("upgraded beside a dump").isFalse();
        }
        cluster.await("a new node upgrades the schema", Cluster.PATIENCE.multipliedBy(3), () -> isUpgraded(schema));
        work.add(n1);

        work.finish(n2);
        assertThat(UpgradeInFlightIT.acquireLock(n2)).isGreaterThan(formerToken);
        assertThat(Files.readAllLines(n2.log()))
                .filteredOn(line -> line.contains("muster ctl schema --apply"))
                .hasSize(1);
    }

    private boolean isUpgraded(String schema) {
        try (Connection connection = DriverManager.getConnection(primary.url())) {
            return PostgresqlSchema.isUpgraded(connection, schema);
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }
}
