package dev.muster.persistence.postgresql;

import java.util.Objects;
import javax.sql.DataSource;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.jspecify.annotations.Nullable;

/**
 * Makes the PostgreSQL store of an actor system take its connections from a {@link DataSource} instead of
 * {@code muster.persistence.postgresql.url}. Pass it in the system's {@code ActorSystemSetup}.
 *
 * <p>The store holds up to {@code muster.persistence.postgresql.connections} connections: by default seven, or ten
 * with views. Do not share a small pool with code that keeps a connection while it waits for an entity, and close the
 * pool only after the actor system has terminated.
 */
public final class PostgresqlSetup extends Setup {
    private final DataSource dataSource;

    /** Creates the setup. The store never closes the data source. */
    public PostgresqlSetup(DataSource dataSource) {
        this.dataSource = Objects.requireNonNull(dataSource, "dataSource");
    }

    static @Nullable DataSource dataSourceOf(ActorSystem system) {
        return system.settings()
                .setup()
                .get(PostgresqlSetup.class)
                .map(setup -> setup.dataSource)
                .orElse(null);
    }
}
