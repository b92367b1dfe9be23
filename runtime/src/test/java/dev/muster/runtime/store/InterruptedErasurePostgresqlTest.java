package dev.muster.runtime.store;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class InterruptedErasurePostgresqlTest extends InterruptedErasureContract {
    private static final String CREATE_TRIGGER = """
            CREATE TABLE IF NOT EXISTS public.allowance (key bigint, remaining int);
            CREATE OR REPLACE FUNCTION public.limit_statements() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                UPDATE public.allowance SET remaining = remaining - 1 WHERE key IN (SELECT key FROM gone);
                IF EXISTS (SELECT FROM public.allowance WHERE remaining < 0) THEN
                    RAISE 'the power is off';
                END IF;
                RETURN NULL;
            END $$;
            CREATE OR REPLACE TRIGGER limit_statements AFTER DELETE ON muster.event REFERENCING OLD TABLE AS gone
            EXECUTE FUNCTION public.limit_statements()""";

    private String url;
    private Connection connection;

    @BeforeEach
    void createDatabase() throws SQLException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        url = PostgresqlServer.shared().createDatabase();
        connection = DriverManager.getConnection(url);
        execute("SET bytea_output = escape");
    }

    @AfterEach
    void disconnect() throws SQLException {
        if (connection != null) {
            connection.close();
        }
    }

    @Override
    Node.Builder stored(Node.Builder node) {
        return node.postgresql(url);
    }

    @Override
    int eventsPerLargeWrite() {
        return 700;
    }

    @Override
    void limitStatements(String persistenceId, int allowed) throws SQLException {
        execute(CREATE_TRIGGER);
        execute("INSERT INTO public.allowance SELECT key, %d FROM muster.entity WHERE id = '%s'"
                .formatted(allowed, persistenceId));
    }

    @Override
    void removeStatementLimits() throws SQLException {
        execute("DELETE FROM public.allowance");
    }

    @Override
    String readAllTables() throws SQLException {
        List<String> rows = new ArrayList<>();
        for (String table : query("SELECT tablename FROM pg_tables WHERE schemaname = 'muster'")) {
            rows.addAll(query("SELECT whole::text FROM muster." + table + " whole"));
        }
        return String.join("\n", rows);
    }

    private List<String> query(String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            while (rows.next()) {
                values.add(rows.getString(1));
            }
        }
        return values;
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
