package dev.muster.runtime.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.muster.runtime.Node;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class InterruptedErasureSqliteTest extends InterruptedErasureContract {
    private static final String TRIGGER = """
            CREATE TRIGGER IF NOT EXISTS limit_%s BEFORE UPDATE OF %s ON %1$s BEGIN
                UPDATE allowance SET remaining = remaining - 1 WHERE entity = OLD.entity;
                SELECT RAISE(ABORT, 'the power is off') FROM allowance WHERE remaining < 0;
            END""";

    /** Generates one query per table. It concatenates each column, which is much faster than reading rows. */
    private static final String SELECTS = """
            SELECT 'SELECT ' || group_concat('CAST(group_concat([' || c.name || ']) AS BLOB)') || ' FROM ' || t.name
            FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table' GROUP BY t.name""";

    @TempDir
    private Path data;

    @Override
    Node.Builder stored(Node.Builder node) {
        return node.data(data);
    }

    @Override
    int eventsPerLargeWrite() {
        return 700;
    }

    @Override
    void limitStatements(String persistenceId, int allowed) throws SQLException {
        execute("CREATE TABLE IF NOT EXISTS allowance (entity, remaining)");
        execute(TRIGGER.formatted("event", "previous"));
        execute(TRIGGER.formatted("erasure", "is_finished"));
        execute("INSERT INTO allowance SELECT entity, %d FROM entity WHERE persistence_id = '%s'"
                .formatted(allowed, persistenceId));
    }

    @Override
    void removeStatementLimits() throws SQLException {
        execute("DELETE FROM allowance");
    }

    @Override
    String readAllTables() throws SQLException {
        List<String> values = new ArrayList<>();
        for (String select : query(SELECTS)) {
            values.addAll(query(select));
        }
        return String.join("\n", values);
    }

    private List<String> query(String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            while (rows.next()) {
                for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
                    Object value = rows.getObject(column);
                    values.add(value instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : String.valueOf(value));
                }
            }
        }
        return values;
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db") + "?busy_timeout=60000");
    }
}
