package dev.muster.persistence.provider;

import com.typesafe.config.Config;
import dev.muster.persistence.cassandra.CassandraKeyspaceStore;
import dev.muster.persistence.cassandra.CassandraRestores;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.cassandra.DriverSettings;
import dev.muster.persistence.store.DatabaseStore;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Provides the store in a Cassandra keyspace. It has no join markers, because a keyspace is rarely copied by accident.
 */
public final class CassandraProvider implements StoreProvider {
    private static final String KEYSPACE = "muster.persistence.cassandra.keyspace";

    @Override
    public String name() {
        return "cassandra";
    }

    @Override
    public String driverClass() {
        return "com.datastax.oss.driver.api.core.CqlSession";
    }

    /** Leaves the settings to {@link #check}, because their defaults come with the driver. */
    @Override
    public void validateSettings(Config config) {}

    @Override
    public StoreDescription describe(Config config) {
        return new StoreDescription(
                "Cassandra",
                config.getString(KEYSPACE),
                null,
                "nodetool snapshot",
                "give all nodes the same Cassandra cluster and keyspace");
    }

    @Override
    public CheckedStore check(Config config) {
        CassandraStore.Inspection found = CassandraStore.inspect(config);
        return new CheckedStore(
                found.identity(), "Cassandra's keyspace " + config.getString(KEYSPACE), "", found.risks());
    }

    @Override
    public ServedStore serve(ClassicActorSystemProvider system, CheckedStore checked) {
        Config config = system.classicSystem().settings().config();
        String summary = "journal in Cassandra, keyspace " + config.getString(KEYSPACE) + " at "
                + config.getStringList(DriverSettings.CONTACT_POINTS);
        return () -> CompletableFuture.completedFuture(summary);
    }

    @Override
    public void prepareRestore(Config config) {
        CassandraRestores.acceptLoss(config);
    }

    @Override
    public DatabaseStore storeOf(ClassicActorSystemProvider system) {
        return CassandraKeyspaceStore.of(system);
    }

    /** Recoveries need Pekko's replay filter, because an earlier release may have written without the fence. */
    @Override
    public int maxDirectRecoveries(Config config) {
        return 0;
    }
}
