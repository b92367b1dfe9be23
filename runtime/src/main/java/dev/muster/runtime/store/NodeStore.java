package dev.muster.runtime.store;

import com.typesafe.config.Config;
import dev.muster.entities.journal.StoreLimits;
import dev.muster.entities.journal.StoreSetup;
import dev.muster.entities.journal.SystemStore;
import dev.muster.persistence.postgresql.PostgresqlSetup;
import dev.muster.persistence.provider.CassandraProvider;
import dev.muster.persistence.provider.CheckedStore;
import dev.muster.persistence.provider.PostgresqlProvider;
import dev.muster.persistence.provider.SqliteProvider;
import dev.muster.persistence.provider.StoreDescription;
import dev.muster.persistence.provider.StoreProvider;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.reading.History;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.settings.NodeSettings;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.setup.Setup;
import org.jspecify.annotations.Nullable;

/**
 * The store that a node is configured with. {@link #providerOf} is the only place that chooses among the stores. The
 * node's actor system carries this object in its setup. Thread safe.
 */
public final class NodeStore extends Setup {
    /** The key of the store's identity, which is empty on a node that has no store. */
    public static final String JOURNAL_IDENTITY_KEY = "muster.journal-identity";

    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);

    private final StoreProvider provider;
    private final Config config;
    private final @Nullable DataSource dataSource;

    /**
     * Selects the store. Opens nothing, and needs no driver.
     *
     * @param config the configuration of the node's actor system
     * @param dataSource the application's source of PostgreSQL connections, or null
     */
    public NodeStore(NodeSettings.Storage.Store kind, Config config, @Nullable DataSource dataSource) {
        this.provider = providerOf(kind, dataSource);
        this.config = config;
        this.dataSource = dataSource;
    }

    /** Returns the provider of a kind of store. */
    public static StoreProvider providerOf(NodeSettings.Storage.Store kind, @Nullable DataSource dataSource) {
        return switch (kind) {
            case SQLITE -> new SqliteProvider();
            case CASSANDRA -> new CassandraProvider();
            case POSTGRESQL -> new PostgresqlProvider(dataSource);
        };
    }

    /** Returns the selection that a node's actor system was created with. */
    public static NodeStore of(ClassicActorSystemProvider system) {
        return system.classicSystem()
                .settings()
                .setup()
                .get(NodeStore.class)
                .orElseThrow(() -> new IllegalStateException("The actor system does not belong to a Muster node"));
    }

    /** Returns the store of a node's actor system, and opens it on first use. */
    public static DatabaseStore open(ClassicActorSystemProvider system) {
        requireStore(system);
        return of(system).provider.storeOf(system);
    }

    /**
     * Prevents a node without a store from opening the default one, which is not the cluster's.
     *
     * @throws IllegalStateException if the node has no store
     */
    public static void requireStore(ClassicActorSystemProvider system) {
        Config config = system.classicSystem().settings().config();
        if (config.hasPath(JOURNAL_IDENTITY_KEY)
                && config.getString(JOURNAL_IDENTITY_KEY).isEmpty()) {
            throw new IllegalStateException(
                    "this node has no store, because it hosts no entity type that stores anything; read stored ids, states and events on a node that hosts the type");
        }
    }

    public StoreProvider provider() {
        return provider;
    }

    public StoreDescription description() {
        return provider.describe(config);
    }

    /** Returns the setup of an actor system that uses this store. */
    public ActorSystemSetup toSystemSetup(Config systemConfig) {
        ActorSystemSetup setup =
                ActorSystemSetup.create(BootstrapSetup.create(systemConfig), this, new StoreSetup(this::connect));
        return dataSource == null ? setup : setup.withSetup(new PostgresqlSetup(dataSource));
    }

    /**
     * Checks that the driver is on the class path. An application may have any of the drivers, or none.
     *
     * @throws StartFailure if it is not
     */
    public void requireDriver() {
        if (hasDriver(provider)) {
            return;
        }
        List<String> available = Arrays.stream(NodeSettings.Storage.Store.values())
                .map(kind -> providerOf(kind, null))
                .filter(NodeStore::hasDriver)
                .map(StoreProvider::name)
                .toList();
        throw new StartFailure("this node needs a store, and muster.store is " + provider.name()
                + ", whose driver is not on the class path; add the dependency dev.muster:muster-" + provider.name()
                + (available.isEmpty() ? "" : ", or set muster.store to " + String.join(" or ", available)));
    }

    /**
     * Checks that the store is usable. Blocks.
     *
     * @throws StartFailure if it is not
     */
    public CheckedStore check() {
        try {
            return provider.check(config);
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Reads the store's restores, which the offsets and keys of events depend on. Blocks.
     *
     * @throws IllegalStateException if the store is a backup whose restore has not been recorded, or if it fails
     */
    public void loadHistory(ClassicActorSystemProvider system, String location) {
        DatabaseStore store = provider.storeOf(system);
        if (readWithRetries(location, () -> store.restores().isUnrecorded().join())) {
            throw new IllegalStateException("the store in " + location + " was restored from a backup, and new events"
                    + " would get the keys and offsets of lost ones; stop all nodes, and record the restore with muster"
                    + " ctl restored. If this copy has every write, add --nothing-lost");
        }
        CurrentHistory.set(system, readWithRetries(location, () -> {
            try (StoreReader reader = store.openReader()) {
                return History.read(reader);
            }
        }));
    }

    /** Like the other reads of a start, this outlasts a failover. */
    private static <T> T readWithRetries(String location, Supplier<T> read) {
        long deadlineNanos = System.nanoTime() + RETRY_TIMEOUT.toNanos();
        while (true) {
            try {
                return read.get();
            } catch (IllegalStateException | CompletionException failed) {
                if (System.nanoTime() - deadlineNanos >= 0
                        || Thread.currentThread().isInterrupted()) {
                    throw new IllegalStateException(
                            "failed to read the restores of the store in " + location + ": " + failed.getMessage(),
                            failed);
                }
                LockSupport.parkNanos(RETRY_DELAY.toNanos());
            }
        }
    }

    /** Uses the plugins if the store needs them, or if the application has changed what they do. */
    private SystemStore connect(ExtendedActorSystem system) {
        Config root = system.settings().config();
        Config plugins = root.getConfig("muster.persistence." + provider.name());
        Config snapshot = plugins.getConfig("snapshot")
                .withFallback(root.getConfig("pekko.persistence.snapshot-store-plugin-fallback"));
        Config journal =
                plugins.getConfig("journal").withFallback(root.getConfig("pekko.persistence.journal-plugin-fallback"));
        boolean isCustomized = plugins.hasPath("journal.event-adapter-bindings")
                || snapshot.getBoolean("snapshot-is-optional")
                || Stream.of("journal.class", "snapshot.class", "state.class")
                        .anyMatch(key -> !plugins.getString(key).startsWith("dev.muster.persistence."));
        int maxRecoveries = provider.maxDirectRecoveries(root);
        if (isCustomized || maxRecoveries == 0) {
            return isCustomized ? SystemStore.onPlugins(system) : SystemStore.onFencedPlugins(system);
        }
        StoreLimits limits = new StoreLimits(
                Math.min(maxRecoveries, StoreLimits.maxRecoveriesIn(root)),
                journal.getDuration("circuit-breaker.call-timeout"),
                snapshot.getDuration("circuit-breaker.call-timeout"),
                journal.getDuration("recovery-event-timeout"));
        return new SystemStore(provider.storeOf(system), limits, system);
    }

    private static boolean hasDriver(StoreProvider provider) {
        try {
            Class.forName(provider.driverClass(), false, NodeStore.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException missing) {
            return false;
        }
    }
}
