package dev.muster.persistence.postgresql.connection;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Creates, checks and upgrades the schema that holds the store's tables and functions. ADR 41 describes the versions. */
public final class PostgresqlSchema {
    /** The format version in the {@code store} table. It is the same in all releases. */
    public static final int FORMAT_VERSION = 1;

    /** The number of this release's last script. */
    public static final int LATEST_VERSION = 2;

    private static final String SCRIPTS = "/dev/muster/persistence/postgresql/";

    private static final Pattern TABLE = Pattern.compile("(?m)^CREATE TABLE muster\\.(\\w+)");
    private static final Pattern SCHEMA_NAME = Pattern.compile("\\bmuster\\b");
    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    /** The key of the advisory lock under which the schema is created: "Muster" in ASCII. */
    private static final long CREATION_LOCK = 0x4d7573746572L;

    private static final String FROM_TABLES =
            " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = ? AND c.relkind = 'r'";

    private static final String SELECT_FORBIDDEN_TABLE = "SELECT min(c.relname::text)" + FROM_TABLES
            + " AND c.relname IN ('" + String.join("', '", writableTables())
            + "') AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE') AND has_table_privilege(c.oid, 'DELETE'))";

    private static final String FROM_FUNCTIONS =
            " FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace WHERE n.nspname = ?";

    /** Function bodies are text, so they keep the name that the schema had when they were created. */
    private static final String SELECT_NAME_IN_FUNCTIONS =
            "SELECT min(substring(p.prosrc FROM '([[:alnum:]_]+)\"?[.]state'))" + FROM_FUNCTIONS
                    + " AND p.proname = 'load_states'";

    /**
     * The row of the {@code store} table.
     *
     * @param identity chosen at random when the tables were created; a restored dump keeps it
     * @param importedFrom the identity of the SQLite store that was copied into this one, or null
     * @param importedTo the last position of that store's event log; the positions up to it are the same here
     * @param isImporting whether that copy is still incomplete
     */
    public record StoreRow(String identity, @Nullable String importedFrom, long importedTo, boolean isImporting) {}

    private PostgresqlSchema() {}

    /** Returns the script that creates version 1 of a schema, whose name must be valid in the settings. */
    public static String script(String schema) {
        return qualify(read("V1__create_muster_store.sql"), schema);
    }

    /** Returns the script that upgrades a schema from version 1. It does nothing if that has happened already. */
    public static String upgradeScript(String schema) {
        return qualify(read("V2__harden_muster_store.sql"), schema);
    }

    /** Returns a script that brings a schema to the latest version, whether it is missing, outdated or up to date. */
    public static String completeScript(String schema) {
        return qualify("""
                -- Creates Muster's PostgreSQL store if it is missing, and upgrades it if it is outdated.
                DO $create$ BEGIN IF to_regclass('muster.store') IS NULL THEN EXECUTE $version_1$

                """, schema) + script(schema) + "\n$version_1$; END IF; END $create$;\n\n"
                + upgradeScript(schema);
    }

    /** Returns the names of the latest version's tables, except {@code store}, which nodes only read. */
    public static List<String> writableTables() {
        return TABLE.matcher(completeScript("muster"))
                .results()
                .map(match -> match.group(1))
                .filter(table -> !table.equals("store"))
                .toList();
    }

    /** Adapts SQL that was written for the default schema, {@code muster}, to another one. */
    public static String qualify(String sql, String schema) {
        return schema.equals("muster") ? sql : SCHEMA_NAME.matcher(sql).replaceAll('"' + schema + '"');
    }

    /**
     * Checks that the tables have this release's format and that the user may change their rows, after creating them if
     * they are missing and {@code mayCreate} is set. Several nodes may do this at once.
     */
    public static StoreRow open(Connection connection, String schema, boolean mayCreate) throws SQLException {
        if (!exists(connection, schema)) {
            if (!mayCreate) {
                throw SqlErrors.unsuitable("the schema " + schema
                        + " does not have Muster's tables; create them with: muster ctl schema --apply");
            }
            create(connection, schema);
        }
        requirePrivileges(connection, schema);
        StoreRow store = readStoreRow(connection, schema);
        requireOriginalName(connection, schema);
        return store;
    }

    /** Returns whether the schema has the latest version, or that of a later release. */
    public static boolean isUpgraded(Connection connection, String schema) throws SQLException {
        String sql = "SELECT min(p.proname::text)" + FROM_FUNCTIONS + " AND p.proname = 'schema_version'";
        return queryText(connection, sql, schema) != null;
    }

    /**
     * Upgrades a schema that {@link #open} has accepted, unless it is up to date. Nodes may be running, and several
     * callers may do this at once. The connection must be in autocommit mode.
     *
     * @return the server's warnings, which an operator should see
     * @throws SQLException if the upgrade failed; see {@link #describeUpgradeFailure}
     */
    public static List<String> upgrade(Connection connection, String schema) throws SQLException {
        try (Statement statement = Transaction.createScriptStatement(connection)) {
            statement.execute(upgradeScript(schema));
            List<String> warnings = new ArrayList<>();
            for (SQLWarning warning = statement.getWarnings(); warning != null; warning = warning.getNextWarning()) {
                if (SqlErrors.stateOf(warning).startsWith("01")) {
                    warnings.add(warning.getMessage());
                }
            }
            return warnings;
        }
    }

    /**
     * Returns the tables whose bodies the planner has sampled, as a list of SQL values. The upgrade cannot remove the
     * samples of a column on which a view depends.
     */
    static Optional<String> findSampledTables(Connection connection, String schema) throws SQLException {
        String sql = """
                SELECT string_agg(format('%L::regclass', format('%I.%I', schemaname, tablename)), ', ' ORDER BY tablename)
                FROM pg_stats WHERE schemaname = ? AND attname = 'body' AND tablename IN ('event', 'snapshot', 'state')""";
        try {
            return Optional.ofNullable(queryText(connection, sql, schema));
        } catch (SQLException failed) {
            if (SqlErrors.stateOf(failed).equals(INSUFFICIENT_PRIVILEGE)) {
                return Optional.empty();
            }
            throw failed;
        }
    }

    /** Returns the cause of a failed upgrade as a clause. */
    public static String describeUpgradeFailure(SQLException failure) {
        String reason = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
        if (SqlErrors.stateOf(failure).matches("55P03|40P01")) {
            return "another transaction, such as that of pg_dump, keeps using its tables";
        }
        return SqlErrors.stateOf(failure).equals(INSUFFICIENT_PRIVILEGE)
                ? "only the owner of the tables may upgrade it (" + reason + ")"
                : "the upgrade failed (" + reason + ")";
    }

    /** Returns whether the user may upgrade. A failed attempt would take locks and leave an error in the server's log. */
    public static boolean mayUpgrade(Connection connection, String schema) throws SQLException {
        String sql = "SELECT min(c.relname::text)" + FROM_TABLES
                + " AND c.relname = 'entity' AND pg_has_role(c.relowner, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE')";
        return queryText(connection, sql, schema) != null;
    }

    static void requirePrivileges(Connection connection, String schema) throws SQLException {
        String forbidden = queryText(connection, SELECT_FORBIDDEN_TABLE, schema);
        if (forbidden != null) {
            throw SqlErrors.unsuitable(
                    "the user may not read and write the table " + schema + "." + forbidden + "; run: "
                            + qualify(
                                    "GRANT USAGE ON SCHEMA muster TO <user>; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA muster TO <user>",
                                    schema));
        }
    }

    private static void requireOriginalName(Connection connection, String schema) throws SQLException {
        String original = queryText(connection, SELECT_NAME_IN_FUNCTIONS, schema);
        if (original != null && !original.equals(schema)) {
            throw SqlErrors.unsuitable("the schema " + schema + " was created as " + original
                    + ", and its functions still read and write the tables under that name; rename it back to "
                    + original + ", in another database if that name is taken");
        }
    }

    /** Looks in the catalog, because even {@code IF NOT EXISTS} fails for a user who may not create tables. */
    private static boolean exists(Connection connection, String schema) throws SQLException {
        return queryText(connection, "SELECT min(c.relname::text)" + FROM_TABLES + " AND c.relname = 'store'", schema)
                != null;
    }

    private static void create(Connection connection, String schema) throws SQLException {
        connection.setAutoCommit(false);
        try (Statement statement = Transaction.createScriptStatement(connection)) {
            statement.execute(
                    "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = '5s'; SET LOCAL idle_in_transaction_session_timeout = '10s'; SELECT pg_advisory_xact_lock("
                            + CREATION_LOCK + ")");
            if (!exists(connection, schema)) {
                statement.execute(script(schema) + upgradeScript(schema));
            }
            connection.commit();
        } catch (SQLException failed) {
            if (!connection.isClosed()) {
                connection.rollback();
            }
            throw SqlErrors.stateOf(failed).equals(INSUFFICIENT_PRIVILEGE)
                    ? SqlErrors.unsuitable(
                            "the schema " + schema
                                    + " does not have Muster's tables, and this user may not create them; have an administrator run muster ctl schema --apply, or the script from muster ctl schema --print")
                    : failed;
        } finally {
            if (!connection.isClosed()) {
                connection.setAutoCommit(true);
            }
        }
    }

    private static StoreRow readStoreRow(Connection connection, String schema) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(qualify(
                        "SELECT version, identity, imported_from, imported_to, is_importing FROM muster.store",
                        schema));
                ResultSet row = query.executeQuery()) {
            if (!row.next()) {
                throw SqlErrors.unsuitable(
                        "the table " + schema + ".store is empty; restore the whole schema with its data");
            }
            if (row.getInt(1) != FORMAT_VERSION) {
                throw SqlErrors.unsuitable("the schema " + schema + " has format version " + row.getInt(1)
                        + ", but this release supports only " + FORMAT_VERSION
                        + "; run the release that wrote it or a later one");
            }
            return new StoreRow(row.getString(2), row.getString(3), row.getLong(4), row.getBoolean(5));
        }
    }

    private static String read(String name) {
        try (InputStream script =
                Objects.requireNonNull(PostgresqlSchema.class.getResourceAsStream(SCRIPTS + name), name)) {
            return new String(script.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    private static @Nullable String queryText(Connection connection, String sql, String argument) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            query.setString(1, argument);
            try (ResultSet row = query.executeQuery()) {
                row.next();
                return row.getString(1);
            }
        }
    }
}
