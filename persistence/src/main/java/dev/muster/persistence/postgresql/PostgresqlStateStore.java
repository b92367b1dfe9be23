package dev.muster.persistence.postgresql;

import dev.muster.persistence.plugin.StateStorePlugin;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The Pekko durable state store for PostgreSQL. Select it with {@code pekko.persistence.state.plugin =
 * "muster.persistence.postgresql.state"}.
 */
public final class PostgresqlStateStore extends StateStorePlugin {
    /** Pekko calls this constructor by reflection. */
    public PostgresqlStateStore(ExtendedActorSystem system) {
        super(system, PostgresqlStore.of(system));
    }
}
