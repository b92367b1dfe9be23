package dev.muster.persistence.ctl;

import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.postgresql.connection.Connector;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.SqlErrors;
import dev.muster.persistence.postgresql.connection.ViewSchema;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Prints or applies the PostgreSQL schema, together with the privileges of the nodes' role. */
final class PostgresqlSchemaInstaller {
    private static final int MAX_ROLE_BYTES = 63;
    private static final String PRIVILEGE_NOT_GRANTED = "01007";

    private static final Pattern FUNCTION = Pattern.compile("(?m)^CREATE (?:OR REPLACE )?FUNCTION muster\\.(\\w+)");
    private static final Pattern IDENTITY_COLUMN =
            Pattern.compile("(?m)^CREATE TABLE muster\\.(\\w+)[^;]*?(\\w+) bigint GENERATED");

    private final String schema;
    private final @Nullable String role;

    /** The names of functions and sequences are taken from the script, so that they are listed only once. */
    private final String defaultScript = PostgresqlSchema.completeScript("muster");

    /**
     * Creates an installer.
     *
     * @param role the role that nodes connect as, or null to grant nothing
     */
    PostgresqlSchemaInstaller(String schema, @Nullable String role) {
        // Even in quotes, "public" stands for every role. The server would truncate a longer name to another one.
        if (role != null
                && (role.equals("public")
                        || role.getBytes(StandardCharsets.UTF_8).length > MAX_ROLE_BYTES
                        || role.startsWith("--")
                        || role.chars().anyMatch(Character::isISOControl))) {
            throw CommandArguments.invalidArguments(
                    "--grant " + role, "name one role other than public, in at most " + MAX_ROLE_BYTES + " bytes");
        }
        this.schema = schema;
        this.role = role;
    }

    /** Returns the statements that create or upgrade the schema. */
    String script() {
        return PostgresqlSchema.completeScript(schema).strip() + (role == null ? "" : "\n\n" + grants(role));
    }

    /**
     * Creates or upgrades the schema, raises its sequences and grants the privileges. Each step can be
     * repeated, also while nodes are running.
     *
     * @return a report for the operator
     * @throws IllegalStateException if a step fails
     */
    String apply(PostgresqlSettings settings) {
        try (Connection connection = Connector.open(settings);
                Statement statement = connection.createStatement()) {
            PostgresqlSchema.StoreRow store = PostgresqlSchema.open(connection, schema, true);
            List<String> report = new ArrayList<>();
            upgrade(connection, settings, report);
            report.add("The schema " + schema + " of " + settings.describe() + " has Muster's tables (version "
                    + PostgresqlSchema.LATEST_VERSION + ", identity " + store.identity() + ").");
            connection.setAutoCommit(false);
            statement.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
            if (role != null) {
                grant(statement, grants(role));
                report.add("The role " + role + " has the privileges that nodes need.");
            }
            for (MatchResult column :
                    IDENTITY_COLUMN.matcher(defaultScript).results().toList()) {
                raiseSequence(statement, column.group(1), column.group(2), report);
            }
            connection.commit();
            if (store.isImporting()) {
                report.add(
                        "Warning: a copy from SQLite is incomplete. Nodes start only after muster ctl journal copy has finished.");
            }
            return String.join("\n", report);
        } catch (SQLException failed) {
            throw new IllegalStateException(SqlErrors.describe(settings, failed), failed);
        }
    }

    /** Returns the statements that create the schema of the views. */
    String viewScript() {
        ViewSchema views = new ViewSchema(schema);
        return views.script().strip() + (role == null ? "" : "\n\n" + views.grants(role));
    }

    /** Like {@link #apply}, for the schema of the views. The database need not hold a store. */
    String applyViews(PostgresqlSettings settings) {
        ViewSchema views = new ViewSchema(schema);
        try (Connection connection = Connector.open(settings);
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
            statement.execute(views.script());
            String report = "The schema " + views.name() + " of " + settings.describe() + " has the tables for views.";
            if (role != null) {
                grant(statement, views.grants(role));
                report += "\nThe role " + role + " has the privileges that nodes need.";
            }
            connection.commit();
            return report;
        } catch (SQLException failed) {
            throw new IllegalStateException(SqlErrors.describe(settings, failed), failed);
        }
    }

    private void upgrade(Connection connection, PostgresqlSettings settings, List<String> report) throws SQLException {
        if (PostgresqlSchema.isUpgraded(connection, schema)) {
            return;
        }
        try {
            PostgresqlSchema.upgrade(connection, schema).forEach(warning -> report.add("Warning: " + warning));
            report.add("Upgraded the schema. Running nodes notice that within seconds.");
        } catch (SQLException failed) {
            throw new IllegalStateException(
                    "Cannot upgrade " + settings + ", because " + PostgresqlSchema.describeUpgradeFailure(failed)
                            + ". Nodes keep working; run this command again when the cause is gone.",
                    failed);
        }
    }

    /** Names each object, because {@code ALL TABLES} would include a migration tool's history and any other table. */
    private String grants(String grantee) {
        List<String> writable = PostgresqlSchema.writableTables().stream()
                .map(table -> "muster." + table)
                .toList();
        return Stream.of(
                        "USAGE ON SCHEMA muster",
                        "SELECT ON muster.store",
                        "SELECT, INSERT, UPDATE, DELETE ON\n    " + String.join(",\n    ", writable),
                        "EXECUTE ON FUNCTION\n    " + String.join(",\n    ", functions()))
                .map(privileges -> "GRANT " + PostgresqlSchema.qualify(privileges, schema) + " TO \""
                        + grantee.replace("\"", "\"\"") + "\";")
                .collect(Collectors.joining("\n"));
    }

    private List<String> functions() {
        return FUNCTION.matcher(defaultScript)
                .results()
                .map(match -> "muster." + match.group(1))
                .distinct()
                .toList();
    }

    private void grant(Statement statement, String grants) throws SQLException {
        statement.execute(grants);
        // PostgreSQL only warns if the user has a privilege but may not pass it on.
        for (SQLWarning warning = statement.getWarnings(); warning != null; warning = warning.getNextWarning()) {
            if (PRIVILEGE_NOT_GRANTED.equals(warning.getSQLState())) {
                throw new SQLException(
                        warning.getMessage() + "; run the command as the owner of the schema and its tables");
            }
        }
    }

    /** Logical replication copies rows but not sequences, so new rows would get numbers that are already in use. */
    private void raiseSequence(Statement statement, String table, String column, List<String> report)
            throws SQLException {
        String qualified = PostgresqlSchema.qualify("muster." + table, schema);
        String sequence = "pg_get_serial_sequence('" + qualified + "', '" + column + "')";
        String ifBehind = " FROM (SELECT max(" + column + ") AS highest FROM " + qualified
                + ") t WHERE highest > coalesce(pg_sequence_last_value(" + sequence + "), 0)";
        try (ResultSet behind = statement.executeQuery("SELECT highest" + ifBehind)) {
            if (!behind.next()) {
                return;
            }
        }
        // Without the lock, setval could take back numbers that a running node has just drawn.
        statement.execute("SET LOCAL lock_timeout = '5s'; LOCK TABLE " + qualified + " IN SHARE ROW EXCLUSIVE MODE");
        try (ResultSet raised = statement.executeQuery("SELECT setval(" + sequence + ", highest)" + ifBehind)) {
            if (raised.next()) {
                report.add("Raised the sequence of " + schema + "." + table + "." + column + " to " + raised.getLong(1)
                        + ".");
            }
        }
    }
}
