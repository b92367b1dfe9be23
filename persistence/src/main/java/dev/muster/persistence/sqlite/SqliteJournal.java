package dev.muster.persistence.sqlite;

import dev.muster.persistence.plugin.JournalPlugin;

/**
 * The Pekko journal for SQLite. Select it with {@code pekko.persistence.journal.plugin =
 * "muster.persistence.sqlite.journal"}.
 */
public final class SqliteJournal extends JournalPlugin {
    /** Pekko calls this constructor by reflection. */
    public SqliteJournal() {
        super(SqliteStore::of);
    }
}
