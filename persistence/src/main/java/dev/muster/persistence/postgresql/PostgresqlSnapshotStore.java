package dev.muster.persistence.postgresql;

import dev.muster.persistence.plugin.SnapshotPlugin;

/**
 * The Pekko snapshot store for PostgreSQL. Select it with {@code pekko.persistence.snapshot-store.plugin =
 * "muster.persistence.postgresql.snapshot"}.
 */
public final class PostgresqlSnapshotStore extends SnapshotPlugin {
    /** Pekko calls this constructor by reflection. */
    public PostgresqlSnapshotStore() {
        super(PostgresqlStore::of);
    }
}
