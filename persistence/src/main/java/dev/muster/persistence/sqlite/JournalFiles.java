package dev.muster.persistence.sqlite;

import java.nio.file.Path;

/** The names and sizes of the files that make up a journal. Usable without the SQLite driver on the class path. */
public final class JournalFiles {
    /** The name of the journal file in the {@code muster.data} directory. */
    public static final String NAME = "journal.db";

    private JournalFiles() {}

    /** Returns the path of a database's write-ahead log. */
    public static Path walPathOf(Path file) {
        return Path.of(file + "-wal");
    }

    /** Returns the combined size of a journal and its write-ahead log. A missing file counts as 0. */
    public static long totalBytes(Path file) {
        return file.toFile().length() + walPathOf(file).toFile().length();
    }
}
