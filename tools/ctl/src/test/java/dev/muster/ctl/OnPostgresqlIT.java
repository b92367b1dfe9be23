package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class OnPostgresqlIT extends StoredEntitiesContract {
    private String url;

    @Override
    Node.Builder stored(Node.Builder node) {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        if (url == null) {
            url = PostgresqlServer.shared().createDatabase();
        }
        return node.postgresql(url);
    }

    @Test
    void an_unfinished_erasure_is_listed_until_the_node_has_finished_it() throws SQLException {
        assertThat(run("erasures").out()).contains("no erasure is unfinished");
        try (Connection writer = DriverManager.getConnection(url);
                Connection blocker = DriverManager.getConnection(url)) {
            execute(
                    writer,
                    "INSERT INTO muster.entity (key, id, epoch, owner, slice, last_nr, deleted_to) VALUES (-1, 'Cart|gone', 1, 1, 0, 1048576, 1048576)");
            blocker.setAutoCommit(false);
            execute(blocker, "SELECT FROM muster.entity WHERE key = -1 FOR UPDATE");
            execute(writer, "INSERT INTO muster.deletion (key, removed_to, erased_to) VALUES (-1, 0, 1048576)");

            CtlRun listed = run("erasures");
            blocker.rollback();

            assertThat(listed.out()).containsPattern("Cart +gone +20");
            assertThat(listed.code()).isEqualTo(1);
            await().atMost(Shop.PATIENCE).until(() -> run("erasures").code() == 0);
        }
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
