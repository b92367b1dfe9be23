package dev.muster.persistence.cassandra;

import dev.muster.persistence.plugin.StateStorePlugin;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The Pekko durable state store for Cassandra. Select it with {@code pekko.persistence.state.plugin =
 * "muster.persistence.cassandra.state"}.
 */
public final class CassandraStateStore extends StateStorePlugin {
    /** Pekko calls this constructor by reflection. */
    public CassandraStateStore(ExtendedActorSystem system) {
        super(system, CassandraKeyspaceStore.of(system));
    }
}
