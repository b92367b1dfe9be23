package dev.muster.persistence.cluster;

import com.typesafe.config.Config;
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
}
