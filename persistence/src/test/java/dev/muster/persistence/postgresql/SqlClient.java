package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.RandomIds;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/** A connection that calls the schema's functions without a node. In its SQL, {@code WRITER} counts a transaction. */
final class SqlClient implements AutoCloseable {
    static final String POLL = "SELECT has_backlog FROM muster.advance_log('{}', '{}', '{A}')";

    private static final Pattern PAGE_COUNT = Pattern.compile("(?:hit|read)=([0-9]+)");

    final String url;
    private final Connection connection;

    SqlClient(String url) {
        this.url = url;
        try {
            connection = DriverManager.getConnection(url);
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
        run("SET synchronous_commit = off");
    }

    /** Connects to a new database that has the latest schema. */
    static SqlClient onNewStore() {
        SqlClient client = new SqlClient(TestPostgresql.server().createDatabase());
        client.run(PostgresqlSchema.completeScript("muster"));
        return client;
    }

    /** Returns the rows of the result, each with its values separated by spaces. */
    List<String> run(String sql) {
        String counted = sql;
        if (sql.contains("WRITER")) {
            long writer = RandomIds.next();
            run("SELECT muster.start_writer(" + writer + ", 1, 0, 0)");
            counted = sql.replace("WRITER", writer + ", 2");
        }
        try (Statement statement = connection.createStatement()) {
            List<String> rows = new ArrayList<>();
            ResultSet result = statement.execute(counted) ? statement.getResultSet() : null;
            while (result != null && result.next()) {
                StringJoiner row = new StringJoiner(" ");
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(result.getString(i));
                }
                rows.add(row.toString());
            }
            return rows;
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    String value(String sql) {
        return run(sql).get(0);
    }

    long number(String sql) {
        return Long.parseLong(value(sql));
    }

    /** Runs a statement, and returns the pages of its costliest node. The root omits a CTE whose result is unused. */
    long pagesOf(String sql) {
        return run("EXPLAIN (ANALYZE, BUFFERS) " + sql).stream()
                .takeWhile(line -> !line.startsWith("Planning"))
                .filter(line -> line.contains("Buffers:"))
                .mapToLong(SqlClient::countPages)
                .max()
                .orElseThrow();
    }

    private static long countPages(String buffers) {
        return PAGE_COUNT
                .matcher(buffers)
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    }

    /** Polls until everything that has committed has a position. */
    void advanceLog() {
        boolean hasBacklog = true;
        while (hasBacklog) {
            hasBacklog = value(POLL).equals("t");
        }
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }
}
