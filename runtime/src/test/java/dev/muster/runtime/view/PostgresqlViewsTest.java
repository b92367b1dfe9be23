package dev.muster.runtime.view;

import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("slow")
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
    void an_idle_view_is_rebuilt_after_its_schema_was_dropped() throws SQLException {
        try (Node node = builder().view(Lot.OPEN).start();
                Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            node.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(Lot.OPEN).count()) == 1);

            statement.execute("DROP SCHEMA muster_views CASCADE");

            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(Lot.OPEN).count()) == 1);
        }
    }
}
