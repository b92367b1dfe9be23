package dev.muster.persistence.sqlite;

import dev.muster.membership.record.ActivityWitness;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.persistence.plugin.ClusterRecordColumns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.sqlite.SQLiteConfig;

/**
 * Stores a cluster's membership record in the journal file, which only the nodes of one machine can share. The table is
 * created with the first record, and earlier releases ignore it.
 */
public final class SqliteWitness implements ActivityWitness, AutoCloseable {
    private static final String CREATE_TABLE = """
            CREATE TABLE IF NOT EXISTS cluster_record (
                name TEXT NOT NULL PRIMARY KEY,
                revision INTEGER NOT NULL,
                cluster_id INTEGER NOT NULL,
                voters TEXT NOT NULL,
                removed TEXT NOT NULL)""";

    private static final String HAS_TABLE =
            "SELECT count(*) FROM sqlite_master WHERE type = 'table' AND name = 'cluster_record'";
    private static final String READ =
            "SELECT revision, cluster_id, voters, removed FROM cluster_record WHERE name = ?";
    private static final String WRITE = "INSERT OR REPLACE INTO cluster_record VALUES (?, ?, ?, ?, ?)";

    /**
     * A row with this suffix and revision 0 shows that the cluster has had several members. It outlasts the record. No
     * cluster name contains a colon.
     */
    private static final String SHARED_SUFFIX = ":shared";

    private static final String MARK_SHARED = "INSERT OR IGNORE INTO cluster_record VALUES (?, 0, 0, '', '')";
    private static final String COUNT_ROWS = "SELECT count(*) FROM cluster_record WHERE name = ?";
    private static final String EXPIRE = "DELETE FROM cluster_record WHERE revision > 0";

    private final OpenJournalFile store;
    private final String clusterName;

    /** Opens the file and keeps it open until {@link #close}. */
    public SqliteWitness(SqliteSettings settings, String clusterName) {
        this.store = OpenJournalFile.open(settings);
        this.clusterName = clusterName;
    }

    /**
     * Drops all cluster records if no process has the file open. In that case all recorded members with a store have
     * stopped, and their successors may have different addresses.
     */
    public static void dropClusterRecordsIfFileUnused(Path file) throws SQLException {
        SQLiteConfig exclusive = new SQLiteConfig();
        exclusive.setLockingMode(SQLiteConfig.LockingMode.EXCLUSIVE);
        exclusive.setBusyTimeout(0);
        try (Connection connection = SqliteConnections.open(file, exclusive);
                Statement statement = connection.createStatement()) {
            boolean hasTable;
            try (ResultSet count = statement.executeQuery(HAS_TABLE)) {
                hasTable = count.next() && count.getLong(1) > 0;
            }
            if (hasTable) {
                statement.execute(EXPIRE);
            }
        } catch (SQLException failed) {
            if (!SqliteErrors.isBusy(failed)) {
                throw failed;
            }
        }
    }

    /**
     * Reads the cluster's membership record. It runs on the writer thread, so that it sees every write submitted before
     * it.
     */
    @Override
    public CompletionStage<ClusterRecord> read() {
        return store.write(this::readRecord);
    }

    /**
     * Accepts any revision while there is no record. Members without a store can outlive the record, and their next
     * write restores it. Of two such writes, only the first succeeds.
     */
    @Override
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        return store.write(db -> {
            ClusterRecord stored = readRecord(db);
            if (!stored.equals(ClusterRecord.NONE) && stored.revision() != next.revision() - 1) {
                return stored;
            }
            db.execute(CREATE_TABLE);
            db.update(
                    WRITE,
                    clusterName,
                    next.revision(),
                    next.clusterId(),
                    ClusterRecordColumns.voters(next),
                    ClusterRecordColumns.removed(next));
            if (next.voters().size() > 1) {
                db.update(MARK_SHARED, clusterName + SHARED_SUFFIX);
            }
            return next;
        });
    }

    /**
     * A record survives a node's start only if another process has the file open. If the cluster has one member, that
     * process is taken to be the member, unless the member's file lock would show that. In a larger cluster, it may be
     * a node that restarted at the same time.
     */
    @Override
    public CompletionStage<Boolean> isEarlierReleaseActive(ClusterRecord record, boolean mayShareLocks) {
        return CompletableFuture.completedFuture(record.voters().size() == 1 && !mayShareLocks);
    }

    @Override
    public CompletionStage<Boolean> hasRecordExpired() {
        return store.write(db -> db.queryLong(HAS_TABLE) > 0
                && db.queryLong(COUNT_ROWS, clusterName) == 0
                && db.queryLong(COUNT_ROWS, clusterName + SHARED_SUFFIX) > 0);
    }

    private ClusterRecord readRecord(JournalConnection db) throws SQLException {
        if (db.queryLong(HAS_TABLE) == 0) {
            return ClusterRecord.NONE;
        }
        try (ResultSet row = db.query(READ, clusterName)) {
            return row.next()
                    ? ClusterRecordColumns.parse(row.getLong(1), row.getLong(2), row.getString(3), row.getString(4))
                    : ClusterRecord.NONE;
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
