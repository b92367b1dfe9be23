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
 * Connections that change nothing. Beside a log that nobody has open, SQLite leaves a {@code -shm} file, which it makes anew whenever it needs
 * one.
 */
final class ReadOnlyAccess {
    private ReadOnlyAccess() {}

    /** Opens a file that may be in use. */
    static Connection open(Path file) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        // Whoever has it open has a log, if an empty one; without it nobody writes.
        String uriParameters = Files.exists(JournalFiles.walPathOf(file)) ? "" : "?immutable=1";
        return SqliteConnections.open(file, file.toUri() + uriParameters, config);
    }

    /**
     * Refuses what is no file or has nothing in it.
     *
     * @throws IllegalArgumentException one sentence that says which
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
