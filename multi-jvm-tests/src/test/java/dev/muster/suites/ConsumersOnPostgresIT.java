package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterTest;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the scenario of {@link ConsumersIT} against a private PostgreSQL server. Skipped if PostgreSQL is not installed.
 */
@Tag("chaos")
class ConsumersOnPostgresIT {
    private static PostgresqlServer server;

    @BeforeAll
    static void start() throws IOException, SQLException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        server = PostgresqlServer.start();
        Views.keepIn(server.url(), "postgres");
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Test
    @ClusterTest(nodes = 3, entities = Purse.class, setup = Views.class, jvmFlags = "-D" + Views.NAME + "=postgres")
    void projections_are_correct_after_repeated_node_kills(Cluster cluster) throws SQLException {
        ConsumersIT.requireRightViewsAfterRandomKills(cluster, 5);

        try (Connection connection = DriverManager.getConnection(server.url());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT count(*), version() FROM moves_postgres")) {
            row.next();
            System.out.println("consumers: " + row.getLong(1) + " rows in " + row.getString(2));
            assertThat(row.getLong(1)).isPositive();
        }
    }
}
