package dev.muster.persistence.copy;

import dev.muster.persistence.postgresql.PostgresqlRestores;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.sqlite.LockedJournal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Moves a store from a locked SQLite file to PostgreSQL, so that at no moment nodes can run on both.
 *
 * <ol>
 *   <li>It commits {@code is_importing}, which keeps nodes off the target.
 *   <li>In a second transaction, it locks the target's tables, checks again that they are empty, and copies and
 *       verifies the rows.
 *   <li>It retires the source.
 *   <li>It clears {@code is_importing} and commits the second transaction.
 * </ol>
 *
 * <p>An interruption therefore leaves the target either complete, or empty and closed to nodes. The next attempt starts
 * over, so it does not matter whether nodes have used the source in between. The caller must close the connection after
 * a failure, which rolls the transaction back.
 */
final class StoreCopy {
    private static final List<String> DATA_TABLES =
            List.of("entity", "event", "log", "pending", "snapshot", "state", "cluster_record");

    /** How long the server may stay silent. Analyzing a large table takes longer than any request of a node. */
    private static final Duration NETWORK_TIMEOUT = Duration.ofMinutes(10);

    /** Lifts the limits that a role may have for ordinary requests. */
    private static final String SET_TIMEOUTS = """
            SELECT set_config(name, CASE name WHEN 'lock_timeout' THEN '10s' ELSE '0' END, true) FROM pg_settings
            WHERE name IN ('lock_timeout', 'statement_timeout', 'transaction_timeout', 'idle_in_transaction_session_timeout')""";

    private static final String LOCK_NOT_AVAILABLE = "55P03";

    private final LockedJournal source;
    private final Connection target;
    private final PostgresqlSettings settings;

    StoreCopy(LockedJournal source, Connection target, PostgresqlSettings settings) {
        this.source = source;
        this.target = target;
        this.settings = settings;
    }

    /**
     * Copies the store, and returns the counts as a phrase, or empty if an earlier run has completed the copy.
     *
     * @throws IllegalStateException if the copy is refused or fails its verification
     */
    Optional<String> run() throws SQLException {
        PostgresqlSchema.StoreRow store = PostgresqlSchema.open(target, settings.schema(), true);
        Optional<String> notice = source.retirementNotice();
        if (notice.isPresent() && !notice.get().contains(store.identity())) {
            throw new IllegalStateException(
                    "The journal is retired, and another store may have newer data. " + notice.get());
        }
        if (source.identity().equals(store.importedFrom())) {
            if (notice.isPresent()) {
                return Optional.empty();
            }
            throw new IllegalStateException("There is an earlier copy of this journal in " + settings
                    + ", and either may have changed since. " + remedy());
        }
        // Checking first avoids locking a store that is in use. One that is already closed to nodes is not, and any
        // marker in it belongs to a node that was turned away.
        boolean wasOpenToNodes = !store.isImporting();
        if (wasOpenToNodes && isInUse(/* countsMarkers= */ true)) {
            throw inUse();
        }
        source.requireIntact();
        upgradeIfPermitted();
        execute("UPDATE muster.store SET is_importing = true WHERE imported_from IS NULL");

        lockTables();
        if (isInUse(/* countsMarkers= */ wasOpenToNodes)) {
            execute("UPDATE muster.store SET is_importing = false");
            target.commit();
            throw inUse();
        }
        String counts = new TableCopier(source.connection(), target, settings.schema()).copyAll();
        recordOrigin();
        if (source.isUnrecordedBackup()) {
            execute(PostgresqlRestores.MARK_AS_BACKUP);
        }
        execute("ANALYZE " + dataTableList());
        source.retire(
                "Its data was copied to " + settings + " (store " + store.identity()
                        + "). Start the nodes with muster.store = postgresql, or go back to this file with: muster ctl journal copy --reactivate --data FOLDER");
        target.commit();
        return Optional.of(counts);
    }

    /** Version 1 can take the data too, except that it does not keep the erasures in its log. */
    private void upgradeIfPermitted() throws SQLException {
        if (PostgresqlSchema.mayUpgrade(target, settings.schema())) {
            PostgresqlSchema.upgrade(target, settings.schema());
        }
    }

    /** Leaves out the {@code store} table, so that a starting node can still read why it is refused. */
    private void lockTables() throws SQLException {
        target.setNetworkTimeout(Runnable::run, (int) NETWORK_TIMEOUT.toMillis());
        target.setAutoCommit(false);
        // At a higher level, the check after the lock would miss a node that has started meanwhile.
        execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
        execute(SET_TIMEOUTS);
        try {
            execute("LOCK TABLE muster.writer, " + dataTableList());
        } catch (SQLException failed) {
            if (LOCK_NOT_AVAILABLE.equals(failed.getSQLState())) {
                throw new IllegalStateException(
                        "Another session has locked the tables in " + settings
                                + "; wait for it to end, and run this command again.",
                        failed);
            }
            throw failed;
        }
    }

    /** Every node writes a marker into the {@code writer} table when it starts, even if it stores nothing. */
    private boolean isInUse(boolean countsMarkers) throws SQLException {
        String sql = "SELECT imported_from IS NOT NULL"
                + DATA_TABLES.stream()
                        .map(table -> " OR EXISTS (SELECT FROM muster." + table + ")")
                        .collect(Collectors.joining())
                + (countsMarkers ? " OR EXISTS (SELECT FROM muster.writer)" : "")
                + " FROM muster.store";
        try (Statement statement = target.createStatement();
                ResultSet row = statement.executeQuery(qualify(sql))) {
            row.next();
            return row.getBoolean(1);
        }
    }

    private void recordOrigin() throws SQLException {
        try (PreparedStatement update = target.prepareStatement(
                qualify("UPDATE muster.store SET imported_from = ?, imported_to = ?, is_importing = false"))) {
            update.setString(1, source.identity());
            update.setLong(2, source.highestOrdinal());
            update.execute();
        }
        execute("UPDATE muster.log_cursor SET position = (SELECT imported_to FROM muster.store) WHERE name = 'head'");
    }

    private IllegalStateException inUse() {
        return new IllegalStateException(
                "Cannot copy into " + settings + ", because it has data or nodes have started on it. " + remedy());
    }

    private String remedy() {
        return "Choose another schema with --schema. If nothing in this one is needed, stop its nodes and run: DROP SCHEMA \""
                + settings.schema() + "\" CASCADE";
    }

    private static String dataTableList() {
        return DATA_TABLES.stream().map(table -> "muster." + table).collect(Collectors.joining(", "));
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = target.createStatement()) {
            statement.execute(qualify(sql));
        }
    }

    private String qualify(String sql) {
        return PostgresqlSchema.qualify(sql, settings.schema());
    }
}
