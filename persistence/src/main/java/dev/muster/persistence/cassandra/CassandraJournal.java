package dev.muster.persistence.cassandra;

import dev.muster.persistence.plugin.JournalPlugin;

/**
 * The Pekko journal for Cassandra. Select it with {@code pekko.persistence.journal.plugin =
 * "muster.persistence.cassandra.journal"}.
 */
public final class CassandraJournal extends JournalPlugin {
    /** Pekko calls this constructor by reflection. */
    public CassandraJournal() {
        super(CassandraKeyspaceStore::of);
    }
}
