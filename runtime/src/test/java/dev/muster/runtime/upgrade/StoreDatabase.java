package dev.muster.runtime.upgrade;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** Runs SQL on a store directly. Each method takes a statement for either kind of database. */
record StoreDatabase(String jdbcUrl) {
    void execute(String onSqlite, String onPostgresql) {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement()) {
            statement.execute(isSqlite() ? onSqlite : onPostgresql);
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }

    long count(String onSqlite, String onPostgresql) {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(isSqlite() ? onSqlite : onPostgresql)) {
            return row.next() ? row.getLong(1) : 0;
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private boolean isSqlite() {
        return jdbcUrl.startsWith("jdbc:sqlite:");
    }
}
