package dev.muster.persistence.postgresql.connection;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Creates and checks the schema that holds the store's tables and functions. */
public final class PostgresqlSchema {
    /** The format version that this release reads and writes. */
    public static final int VERSION = 1;

    /** The script that creates the schema, on the class path. */
    public static final String SCRIPT = "/dev/muster/persistence/postgresql/V1__create_muster_store.sql";

    private static final Pattern SCHEMA_NAME = Pattern.compile("\\bmuster\\b");
    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    /** The key of the advisory lock under which the schema is created: "Muster" in ASCII. */
    private static final long CREATION_LOCK = 0x4d7573746572L;

    private static final String FROM_TABLES =
            " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = ? AND c.relkind = 'r'";

    private static final String SELECT_FORBIDDEN_TABLE = "SELECT min(c.relname::text)" + FROM_TABLES
            + " AND c.relname IN ('entity', 'event', 'snapshot', 'state', 'pending', 'log', 'log_cursor', 'writer', 'detected_loss', 'cluster_record') AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE') AND has_table_privilege(c.oid, 'DELETE'))";

    /**
     * The row of the {@code store} table.
     *
     * @param identity chosen at random when the tables were created; a restored dump keeps it
     * @param importedFrom the identity of the SQLite store that was copied into this one, or null
     * @param importedTo the last position of that store's event log; the positions up to it are the same here
     * @param isImporting whether that copy is still incomplete
     * @param schemaVersion the last script that was applied
     */
    public record StoreRow(
            String identity, @Nullable String importedFrom, long importedTo, boolean isImporting, int schemaVersion) {}

    private PostgresqlSchema() {}

    /** Returns the script that creates the tables in a schema, whose name must be valid in the settings. */
    public static String script(String schema) {
        try (InputStream script = Objects.requireNonNull(PostgresqlSchema.class.getResourceAsStream(SCRIPT), SCRIPT)) {
            return qualify(new String(script.readAllBytes(), StandardCharsets.UTF_8), schema);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the script that upgrades a schema to version 2. */
    public static String upgradeScript(String schema) {
        StringBuilder all = new StringBuilder();
        for (String part : "0-start 1-server 2-writes 3-log 4-erasure 9-finish".split(" ", -1)) {
            try (InputStream script = Objects.requireNonNull(PostgresqlSchema.class.getResourceAsStream(
                    "/dev/muster/persistence/postgresql/v2/" + part + ".sql"))) {
                all.append(new String(script.readAllBytes(), StandardCharsets.UTF_8))
                        .append('\n');
            } catch (IOException unreadable) {
                throw new UncheckedIOException(unreadable);
            }
        }
        return qualify(all.toString(), schema);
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
        String forbidden = queryText(connection, SELECT_FORBIDDEN_TABLE, schema);
        if (forbidden != null) {
            throw SqlErrors.unsuitable(
                    "the user may not read and write the table " + schema + "." + forbidden + "; run: "
                            + qualify(
                                    "GRANT USAGE ON SCHEMA muster TO <user>; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA muster TO <user>",
                                    schema));
        }
        return readStoreRow(connection, schema);
    }

    /** Looks in the catalog, because even {@code IF NOT EXISTS} fails for a user who may not create tables. */
    private static boolean exists(Connection connection, String schema) throws SQLException {
        return queryText(connection, "SELECT min(c.relname::text)" + FROM_TABLES + " AND c.relname = 'store'", schema)
                != null;
    }

    private static void create(Connection connection, String schema) throws SQLException {
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute("SET LOCAL lock_timeout = '5s'; SELECT pg_advisory_xact_lock(" + CREATION_LOCK + ")");
            if (!exists(connection, schema)) {
                statement.execute(script(schema));
                statement.execute(upgradeScript(schema));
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
                        "SELECT version, identity, imported_from, imported_to, is_importing, CASE WHEN to_regprocedure('muster.schema_version()') IS NULL THEN 1 ELSE 2 END FROM muster.store",
                        schema));
                ResultSet row = query.executeQuery()) {
            if (!row.next()) {
                throw SqlErrors.unsuitable(
                        "the table " + schema + ".store is empty; restore the whole schema with its data");
            }
            if (row.getInt(1) != VERSION) {
                throw SqlErrors.unsuitable("the schema " + schema + " has format version " + row.getInt(1)
                        + ", but this release supports only " + VERSION
                        + "; run the release that wrote it or a later one");
            }
            return new StoreRow(row.getString(2), row.getString(3), row.getLong(4), row.getBoolean(5), row.getInt(6));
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
