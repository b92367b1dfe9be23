package dev.muster.persistence.postgresql.connection;

import dev.muster.persistence.postgresql.connection.ViewConnections.Statements;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The schema that holds the rows of views. It is separate from the store's, so that a store without views needs neither
 * a migration nor further privileges.
 */
public final class ViewSchema {
    public static final int VERSION = 1;

    private static final String SCRIPT = "/dev/muster/persistence/view/postgresql.sql";
    private static final String DEFAULT_STORE_SCHEMA = "muster";
    private static final String SUFFIX = "_views";
    private static final int MAX_NAME_LENGTH = 63;

    private static final String FIND_SCHEMA = """
            SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE n.nspname = ? AND c.relname = 'view_schema'""";

    /** The schema of a cluster whose entities are in another kind of store. */
    public static final ViewSchema DEFAULT = new ViewSchema(DEFAULT_STORE_SCHEMA);

    private final String storeSchema;
    private final String name;

    /** Creates the companion of a store's schema, whose name must be valid in the settings. */
    public ViewSchema(String storeSchema) {
        this.storeSchema = storeSchema;
        // The server would truncate a longer name, possibly to that of the store's schema.
        String hash = "_%08x".formatted(storeSchema.hashCode());
        this.name = storeSchema.length() + SUFFIX.length() <= MAX_NAME_LENGTH
                ? storeSchema + SUFFIX
                : storeSchema.substring(0, MAX_NAME_LENGTH - hash.length() - SUFFIX.length()) + hash + SUFFIX;
    }

    /** Returns the name, which needs no quotes. */
    public String name() {
        return name;
    }

    /** Adapts SQL that was written for the schema {@code muster_views}. */
    public String qualify(String sql) {
        return sql.replace(DEFAULT_STORE_SCHEMA + SUFFIX, name);
    }

    /** Returns a single statement that creates the schema unless it exists. */
    public String script() {
        try (InputStream script = Objects.requireNonNull(ViewSchema.class.getResourceAsStream(SCRIPT), SCRIPT)) {
            return qualify(new String(script.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the statements that give a role the privileges that nodes need. */
    public String grants(String role) {
        String grantee = " TO \"" + role.replace("\"", "\"\"") + "\";";
        return String.join(
                "\n",
                qualify("GRANT USAGE ON SCHEMA muster_views") + grantee,
                qualify(
                                "GRANT SELECT, INSERT, UPDATE, DELETE ON\n    muster_views.view_schema, muster_views.view_table,"
                                        + "\n    muster_views.view_row, muster_views.view_problem")
                        + grantee,
                qualify("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA muster_views") + grantee);
    }

    /**
     * Returns whether the schema has its tables.
     *
     * @throws IllegalStateException if they have another version
     */
    public boolean exists(Statements statements) throws SQLException {
        List<Boolean> found = new ArrayList<>();
        statements.run(FIND_SCHEMA, List.of(name), row -> found.add(true));
        if (found.isEmpty()) {
            return false;
        }
        List<Integer> versions = new ArrayList<>();
        statements.run(
                qualify("SELECT version FROM muster_views.view_schema"), List.of(), row -> versions.add(row.getInt(1)));
        if (versions.isEmpty()) {
            throw new IllegalStateException("The table " + name + ".view_schema is empty. Drop the schema " + name
                    + ", so that it is created again and the views are rebuilt.");
        }
        if (versions.get(0) != VERSION) {
            throw new IllegalStateException("The schema " + name + " has format version " + versions.get(0)
                    + ", but this release supports only " + VERSION
                    + "; run the release that wrote it or a later one.");
        }
        return true;
    }

    /** Returns a sentence that tells an operator how to create the schema and grant its privileges. */
    public String describeInstallation() {
        String options = "--views" + (storeSchema.equals(DEFAULT_STORE_SCHEMA) ? "" : " --schema " + storeSchema)
                + " --grant <user>";
        return "Have an administrator run \"muster ctl schema --apply " + options
                + " --database <JDBC URL>\", or run the output of \"muster ctl schema --print " + options
                + "\" with psql.";
    }
}
