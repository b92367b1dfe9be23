package dev.muster.persistence.cassandra;

import dev.muster.persistence.plugin.SnapshotPlugin;

/**
 * The Pekko snapshot store for Cassandra. Select it with {@code pekko.persistence.snapshot-store.plugin =
 * "muster.persistence.cassandra.snapshot"}.
 */
public final class CassandraSnapshotStore extends SnapshotPlugin {
    /** Pekko calls this constructor by reflection. */
    public CassandraSnapshotStore() {
        super(CassandraKeyspaceStore::of);
    }
}
