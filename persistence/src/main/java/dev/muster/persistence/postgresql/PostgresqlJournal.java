package dev.muster.persistence.postgresql;

import dev.muster.persistence.plugin.JournalPlugin;

/**
 * The Pekko journal for PostgreSQL. Select it with {@code pekko.persistence.journal.plugin =
 * "muster.persistence.postgresql.journal"}.
 */
public final class PostgresqlJournal extends JournalPlugin {
    /** Pekko calls this constructor by reflection. */
    public PostgresqlJournal() {
        super(PostgresqlStore::of);
    }
}
