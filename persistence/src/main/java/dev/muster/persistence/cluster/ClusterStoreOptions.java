package dev.muster.persistence.cluster;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.cassandra.DriverSettings;
import dev.muster.persistence.cassandra.ServerOptions;
import dev.muster.persistence.command.PostgresqlOptions;
import dev.muster.persistence.command.StoreOption;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.provider.SqliteProvider;
import dev.muster.persistence.sqlite.DataOption;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParseResult;

/** The command-line options that locate a cluster's store, which can be of any kind. Not thread safe. */
public final class ClusterStoreOptions {
    /** The help text for these options. */
    public static final String USAGE = """
              --store NAME             sqlite, postgresql or cassandra; default: the store that the other options belong
                                       to, then the one that a node would use with these environment variables
              --data FOLDER            where the SQLite journal is, as muster.data of the nodes; default $MUSTER_DATA,
                                       or muster-data
            options for PostgreSQL:
            """ + PostgresqlOptions.USAGE
            + "\noptions for Cassandra (--config also applies to PostgreSQL):\n" + ServerOptions.USAGE;

    private static final String CASSANDRA_ROOT = "muster.persistence.cassandra";

    private final Map<String, String> environment;

    @Mixin
    private StoreOption store = new StoreOption();

    @Mixin
    private PostgresqlOptions postgresql = new PostgresqlOptions();

    @Mixin
    private ServerOptions servers = new ServerOptions();

    @Mixin
    private DataOption data;

    /** Creates the options with the defaults that a node would have in this environment. */
    public ClusterStoreOptions(Map<String, String> environment) {
        this.environment = environment;
        this.data = new DataOption(environment);
    }

    /**
     * Returns the selected store, which is SQLite by default.
     *
     * @throws IllegalArgumentException if the options contradict each other, or the store's driver is missing
     */
    public StoreOption.Kind select(ParseResult parsed) {
        StoreOption.Kind kind = store.select(parsed, environment, () -> SqliteProvider.hasStore(data.journalPath()))
                .orElse(StoreOption.Kind.SQLITE);
        kind.requireDriver();
        return kind;
    }

    /**
     * Returns the absolute path of the SQLite journal.
     *
     * @throws IllegalArgumentException if it does not exist
     */
    public Path sqliteJournal() {
        return DataOption.requireExists(data.journalPath().toAbsolutePath().normalize());
    }

    /**
     * Returns the settings for PostgreSQL.
     *
     * @throws IllegalArgumentException if they are invalid
     */
    public PostgresqlSettings postgresqlSettings() {
        return postgresql.settings(environment, servers.configFile());
    }

    /** Returns the root configuration for PostgreSQL, which may have unresolved substitutions. */
    public Config postgresqlConfig() {
        return postgresql.config(environment, servers.configFile());
    }

    /** Returns the root configuration for Cassandra. */
    public Config cassandraConfig() {
        return servers.config();
    }

    /** Returns the settings of a store and its driver. They never allow creating a store, so a mistyped location is reported. */
    public Config storeConfig(StoreOption.Kind kind) {
        return switch (kind) {
            case SQLITE ->
                ConfigFactory.parseMap(
                        Map.of("muster.persistence.sqlite.file", sqliteJournal().toString()));
            case POSTGRESQL -> {
                PostgresqlSettings unused = postgresqlSettings(); // Validates them.
                yield postgresqlConfig().withOnlyPath(PostgresqlSettings.ROOT).resolve();
            }
            case CASSANDRA -> {
                Config all = cassandraConfig();
                yield ConfigFactory.parseMap(Map.of(CASSANDRA_ROOT + ".schema", "required"))
                        .withFallback(all.withOnlyPath(CASSANDRA_ROOT))
                        .withFallback(all.withOnlyPath(DriverSettings.ROOT));
            }
        };
    }

    /**
     * Returns the configuration of a local actor system on a store. It ignores the application's other settings, which
     * could start a cluster member or load application classes.
     */
    public static Config systemConfig(String storeName, Config storeConfig) {
        String plugins = "muster.persistence." + storeName;
        return ConfigFactory.parseMap(Map.of(
                        "pekko.loglevel", "off",
                        "pekko.use-slf4j", "off",
                        "pekko.stdout-loglevel", "off",
                        "pekko.actor.provider", "local",
                        "pekko.persistence.journal.plugin", plugins + ".journal",
                        "pekko.persistence.snapshot-store.plugin", plugins + ".snapshot",
                        "pekko.persistence.state.plugin", plugins + ".state"))
                .withFallback(storeConfig)
                .withFallback(ConfigFactory.defaultReference());
    }
}
