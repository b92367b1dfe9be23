package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.Connector;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.persistence.postgresql.connection.SqlErrors;
import dev.muster.persistence.reading.History;
import dev.muster.persistence.store.Restores;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Recognizes a restored dump by the object id of the table {@code store}, which the row {@code origin} of
 * {@code log_cursor} remembers. A dump has the row, but its tables get new ids. Standbys, base backups and
 * {@code pg_upgrade} keep both.
 *
 * <p>Two new servers assign the same ids to one dump, so another row remembers the server's system identifier. There is
 * one for each major version, because {@code pg_upgrade} changes the identifier.
 */
public final class PostgresqlRestores implements Restores {
    /** Records an origin that no table has. */
    public static final String MARK_AS_BACKUP =
            "INSERT INTO muster.log_cursor VALUES ('origin', 0) ON CONFLICT (name) DO UPDATE SET position = 0";

    private static final String REPLACE_LOSS_BY_MARK = "WITH loss AS (DELETE FROM muster.detected_loss RETURNING 1)"
            + " INSERT INTO muster.log_cursor SELECT 'origin', 0 FROM loss LIMIT 1"
            + " ON CONFLICT (name) DO UPDATE SET position = 0";

    /** Each query selects the name and the present value of a row. */
    private static final String TABLE_ORIGIN = "SELECT 'origin', 'muster.store'::regclass::oid::bigint";

    private static final String SERVER_ORIGIN =
            "SELECT 'server ' || current_setting('server_version_num')::int / 10000,"
                    + " system_identifier FROM pg_control_system()";

    private static final String MAY_READ_SERVER = "SELECT has_function_privilege('pg_control_system()', 'EXECUTE')";

    /** The query sees only a row that existed before the statement. */
    private static final String HAS_OTHER_ORIGIN = """
            WITH present (name, position) AS (%s),
                added AS (INSERT INTO muster.log_cursor SELECT * FROM present ON CONFLICT DO NOTHING)
            SELECT EXISTS (SELECT FROM muster.log_cursor c JOIN present p USING (name) WHERE c.position <> p.position)""";

    private static final String SET_ORIGIN =
            "INSERT INTO muster.log_cursor %s ON CONFLICT (name) DO UPDATE SET position = excluded.position RETURNING position";

    private final StoreContext context;

    PostgresqlRestores(StoreContext context) {
        this.context = context;
    }

    /** Removes the record of lost writes, which makes every other access fail. Nodes refuse the store until {@link #markRecorded}. Blocks. */
    public static void acceptLoss(PostgresqlSettings settings) {
        try (Connection connection = Connector.open(settings);
                Statement statement = connection.createStatement()) {
            PostgresqlSchema.open(connection, settings.schema(), false);
            statement.execute(PostgresqlSchema.qualify(REPLACE_LOSS_BY_MARK, settings.schema()));
        } catch (SQLException unusable) {
            throw new IllegalStateException(SqlErrors.describe(settings, unusable), unusable);
        }
    }

    @Override
    public CompletableFuture<Boolean> isUnrecorded() {
        return context.database()
                .control()
                .run(session -> session.list(
                                HAS_OTHER_ORIGIN.formatted(selectOrigins(session)), List.of(), row -> row.getBoolean(1))
                        .get(0));
    }

    /** First numbers the events that the backup has without a position, because they belong to the old history. */
    @Override
    public CompletableFuture<History.Restore> describeRestore() {
        return context.log()
                .advance(List.of())
                .thenCompose(progress -> progress.hasBacklog()
                        ? describeRestore()
                        : context.database()
                                .reads()
                                .run(session -> session.list(
                                                "SELECT muster.log_position_before(?)",
                                                List.of(Long.MAX_VALUE),
                                                row -> new History.Restore(System.currentTimeMillis(), row.getLong(1)))
                                        .get(0)));
    }

    @Override
    public CompletableFuture<List<String>> listClusters() {
        return context.database()
                .reads()
                .run(session ->
                        session.list("SELECT name FROM muster.cluster_record", List.of(), row -> row.getString(1)));
    }

    @Override
    public CompletableFuture<?> markRecorded() {
        return context.database()
                .control()
                .run(session -> session.list(SET_ORIGIN.formatted(selectOrigins(session)), List.of(), row -> true));
    }

    /** Every role may read the system identifier, unless an administrator has revoked that. */
    private static String selectOrigins(Session session) throws SQLException {
        return session.list(MAY_READ_SERVER, List.of(), row -> row.getBoolean(1))
                        .get(0)
                ? TABLE_ORIGIN + " UNION ALL " + SERVER_ORIGIN
                : TABLE_ORIGIN;
    }
}
