package dev.muster.persistence.sqlite;

import dev.muster.persistence.plugin.SnapshotPlugin;

/**
 * The Pekko snapshot store for SQLite. Select it with {@code pekko.persistence.snapshot-store.plugin =
 * "muster.persistence.sqlite.snapshot"}.
 */
public final class SqliteSnapshotStore extends SnapshotPlugin {
    /** Pekko calls this constructor by reflection. */
    public SqliteSnapshotStore() {
        super(SqliteStore::of);
    }
}
