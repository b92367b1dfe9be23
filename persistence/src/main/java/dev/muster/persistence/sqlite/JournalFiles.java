package dev.muster.persistence.sqlite;

import java.nio.file.Path;

/** Where a journal and its log are. Needs no driver. */
public final class JournalFiles {
    /** Of the journal in the folder {@code muster.data}. */
    public static final String NAME = "journal.db";

    private JournalFiles() {}

    /** The write-ahead log of a database. */
    public static Path walPathOf(Path file) {
        return Path.of(file + "-wal");
    }

    /** What a journal takes with its log; 0 for what is not there. */
    public static long totalBytes(Path file) {
        return file.toFile().length() + walPathOf(file).toFile().length();
    }
}
