package dev.muster.persistence.provider;

import com.typesafe.config.Config;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.postgresql.PostgresqlRestores;
import dev.muster.persistence.postgresql.PostgresqlSetup;
import dev.muster.persistence.postgresql.PostgresqlStore;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.StartupCheck;
import dev.muster.persistence.store.DatabaseStore;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.sql.DataSource;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/** Provides the store in a PostgreSQL schema. */
public final class PostgresqlProvider implements StoreProvider {
    /** Concurrent recoveries share round trips, so Pekko's default of 50 would limit the size of a batch. */
    private static final int MAX_CONCURRENT_RECOVERIES = 256;

    private final @Nullable DataSource dataSource;

    /**
     * Creates the provider.
     *
     * @param dataSource the one in the actor system's {@link PostgresqlSetup}, or null to connect to the configured URL
     */
    public PostgresqlProvider(@Nullable DataSource dataSource) {
        this.dataSource = dataSource;
    }

    @Override
    public String name() {
        return "postgresql";
    }

    @Override
    public String driverClass() {
        return "org.postgresql.Driver";
    }

    @Override
    public Map<String, Object> pekkoDefaults() {
        return Map.of("pekko.persistence.max-concurrent-recoveries", MAX_CONCURRENT_RECOVERIES);
    }

    @Override
    public void validateSettings(Config config) {
        PostgresqlSettings.from(config, dataSource);
    }

    @Override
    public StoreDescription describe(Config config) {
        return new StoreDescription(
                "PostgreSQL",
                placeOf(PostgresqlSettings.from(config, dataSource)),
                null,
                "pg_dump or pg_basebackup",
                "give all nodes the same PostgreSQL database and schema (muster.persistence.postgresql.url and .schema), and stop all nodes before you switch to a restored database");
    }

    @Override
    public CheckedStore check(Config config) {
        PostgresqlSettings settings = PostgresqlSettings.from(config, dataSource);
        StartupCheck.Result result = StartupCheck.run(settings);
        return new CheckedStore(result.identity(), placeOf(settings), result.marker(), result.risks());
    }

    @Override
    public ServedStore serve(ClassicActorSystemProvider system, CheckedStore checked) {
        return new Served(PostgresqlStore.of(system).database(), checked);
    }

    @Override
    public void prepareRestore(Config config) {
        PostgresqlRestores.acceptLoss(PostgresqlSettings.from(config, dataSource));
    }

    @Override
    public DatabaseStore storeOf(ClassicActorSystemProvider system) {
        return PostgresqlStore.of(system);
    }

    private static String placeOf(PostgresqlSettings settings) {
        return "schema " + settings.schema() + " of " + settings.describe();
    }

    private record Served(Database database, CheckedStore checked) implements ServedStore {
        @Override
        public CompletionStage<String> summarize() {
            return CompletableFuture.completedFuture("journal in the " + checked.location());
        }

        @Override
        public String marker() {
            return checked.marker();
        }

        @Override
        public CompletionStage<Boolean> hasMarker(String marker) {
            return StartupCheck.hasMarker(database, marker);
        }

        @Override
        public CompletionStage<StoreFault> whenWritesLost() {
            return database.whenWritesLost();
        }
    }
}
