package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.persistence.sqlite.SqliteConnections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.sqlite.SQLiteConfig;

/**
 * Opens read-only connections to a journal. If a write-ahead log exists that no process has open, SQLite leaves a
 * {@code -shm} file behind. That is harmless, because SQLite recreates the file whenever it needs one.
 */
final class ReadOnlyAccess {
    private ReadOnlyAccess() {}

    /** Opens a file that may be in use. */
    static Connection open(Path file) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        // A database that any process has open always has a write-ahead log, even if it is empty. Without one there can
        // be no writer, so the file can be opened as immutable.
        String uriParameters = Files.exists(JournalFiles.walPathOf(file)) ? "" : "?immutable=1";
        return SqliteConnections.open(file, file.toUri() + uriParameters, config);
    }

    /**
     * Rejects a path that is missing, not a regular file, or empty.
     *
     * @throws IllegalArgumentException if so; the message names the case
     */
    static void requireNonEmptyFile(Path file) {
        try {
            if (Files.notExists(file)) {
                throw new IllegalArgumentException("there is no file [" + file + "]");
            }
            if (!Files.isRegularFile(file)) {
                throw new IllegalArgumentException("[" + file + "] is not a file");
            }
            Path walFile = JournalFiles.walPathOf(file);
            if (Files.size(file) == 0 && (Files.notExists(walFile) || Files.size(walFile) == 0)) {
                throw new IllegalArgumentException("[" + file + "] is empty, so it is not a journal");
            }
        } catch (IOException failed) {
            throw new IllegalArgumentException("[" + file + "] cannot be read: " + failed.getMessage(), failed);
        }
    }
}
