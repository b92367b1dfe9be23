package dev.muster.persistence.sqlite;

import dev.muster.persistence.plugin.StateStorePlugin;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The Pekko durable state store for SQLite. Select it with {@code pekko.persistence.state.plugin =
 * "muster.persistence.sqlite.state"}.
 */
public final class SqliteStateStore extends StateStorePlugin {
    /** Pekko calls this constructor by reflection. */
    public SqliteStateStore(ExtendedActorSystem system) {
        super(system, SqliteStore.of(system));
    }
}
