package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.sqlite.Connections;
import dev.muster.persistence.sqlite.JournalFiles;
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
final class ReadOnly {
    private ReadOnly() {}

    /** Opens a file that may be in use. */
    static Connection open(Path file) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        // Whoever has it open has a log, if an empty one; without it nobody writes.
        String lock = Files.exists(JournalFiles.logOf(file)) ? "" : "?immutable=1";
        return Connections.open(file, file.toUri() + lock, config);
    }

    /**
     * Refuses what is no file or has nothing in it.
     *
     * @throws IllegalArgumentException one sentence that says which
     */
    static void requireContent(Path file) {
        try {
            if (Files.notExists(file)) {
                throw new IllegalArgumentException("there is no file [" + file + "]");
            }
            if (!Files.isRegularFile(file)) {
                throw new IllegalArgumentException("[" + file + "] is not a file");
            }
            Path log = JournalFiles.logOf(file);
            if (Files.size(file) == 0 && (Files.notExists(log) || Files.size(log) == 0)) {
                throw new IllegalArgumentException("[" + file + "] is empty, so it is no journal");
            }
        } catch (IOException failed) {
            throw new IllegalArgumentException("[" + file + "] cannot be read: " + failed.getMessage(), failed);
        }
    }
}
