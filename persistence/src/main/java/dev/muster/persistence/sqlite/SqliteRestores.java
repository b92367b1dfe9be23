package dev.muster.persistence.sqlite;

import dev.muster.persistence.reading.History;
import dev.muster.persistence.store.Restores;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Recognizes a backup or a rescued file by an empty table, which the command that made the file has added. */
public final class SqliteRestores implements Restores {
    static final String COUNT_MARKS = "SELECT count(*) FROM sqlite_master WHERE name = 'is_backup'";

    private final OpenJournalFile file;

    SqliteRestores(OpenJournalFile file) {
        this.file = file;
    }

    public static void markAsBackup(Statement copy) throws SQLException {
        copy.execute("CREATE TABLE IF NOT EXISTS is_backup (unused INTEGER)");
    }

    @Override
    public CompletableFuture<Boolean> isUnrecorded() {
        return file.read(db -> db.queryLong(COUNT_MARKS) > 0);
    }

    @Override
    public CompletableFuture<History.Restore> describeRestore() {
        return file.read(db -> new History.Restore(System.currentTimeMillis(), EventLogQueries.highestOrdinal(db)));
    }

    /** The first process that opens the file drops the records. */
    @Override
    public CompletableFuture<List<String>> listClusters() {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletableFuture<?> markRecorded() {
        return file.write(db -> {
            db.execute("DROP TABLE IF EXISTS is_backup");
            return true;
        });
    }
}
