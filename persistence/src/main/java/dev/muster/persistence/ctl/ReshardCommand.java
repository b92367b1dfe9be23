package dev.muster.persistence.ctl;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.cassandra.DriverSettings;
import dev.muster.persistence.cassandra.ServerOptions;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.PostgresqlOptions;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.command.StoreOption;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.sqlite.DataOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ServiceLoader;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** Parses the arguments of {@code muster ctl reshard}, which changes the number of shards of a stopped cluster. */
public final class ReshardCommand {
    private static final String USAGE = """
            usage: muster ctl reshard NAME SHARDS [--apply] [OPTIONS]
              Changes muster.shards of the stopped cluster NAME to SHARDS (1 to 4096), keeping its reminders, unsent
              messages and remembered entities. If it is interrupted, run it again.
              --apply                  converts the store; without it, the command only shows what it would convert
              --they-are-stopped       confirms that all nodes are stopped, if the store keeps no record of them
              --types TYPE,...         also converts these types, which only an earlier version of Muster has hosted
              --store NAME             sqlite, postgresql or cassandra; default: the store that the other options belong
                                       to, then $MUSTER_STORE, then sqlite
              --data FOLDER            where the SQLite journal is, as muster.data of the nodes; default $MUSTER_DATA,
                                       or muster-data
            options for PostgreSQL:
            """
            + PostgresqlOptions.USAGE + "\noptions for Cassandra (--config also applies to PostgreSQL):\n"
            + ServerOptions.USAGE;

    private static final String CASSANDRA_ROOT = "muster.persistence.cassandra";

    private static final class Options {
        @Option(names = "--apply", arity = "0")
        boolean isApplied;

        @Option(names = "--they-are-stopped", arity = "0")
        boolean isStopConfirmed;

        @Option(names = "--types")
        String types = "";

        @Mixin
        StoreOption store = new StoreOption();

        @Mixin
        PostgresqlOptions postgresql = new PostgresqlOptions();

        @Mixin
        ServerOptions servers = new ServerOptions();

        @Mixin
        DataOption data;

        Options(Map<String, String> environment) {
            this.data = new DataOption(environment);
        }
    }

    private ReshardCommand() {}

    /**
     * Runs the command without exiting.
     *
     * @param arguments the arguments after {@code reshard}
     * @throws IllegalArgumentException if the arguments are invalid
     * @throws IllegalStateException if the change is refused or fails; it can be repeated
     */
    public static StoreCommandResult run(List<String> arguments, Map<String, String> environment) {
        Resharder.Request request = parse(arguments, environment);
        return ServiceLoader.load(Resharder.class, Resharder.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "this command needs dev.muster:muster-runtime, with its META-INF/services, on the class path"))
                .reshard(request);
    }

    /**
     * Parses the arguments and reads the store's settings. Opens nothing.
     *
     * @throws IllegalArgumentException if the arguments are invalid
     */
    public static Resharder.Request parse(List<String> arguments, Map<String, String> environment) {
        Options options = new Options(environment);
        ParseResult parsed = CommandArguments.parse(options, arguments, word -> !word.startsWith("--"), USAGE);
        List<String> positionals = parsed.unmatched();
        if (positionals.size() != 2) {
            throw new IllegalArgumentException(USAGE);
        } else if (!positionals.get(1).matches("[0-9]{1,9}")) {
            throw CommandArguments.invalidArguments(positionals.get(1), USAGE);
        }
        StoreOption.Kind store = options.store.select(parsed, environment).orElse(StoreOption.Kind.SQLITE);
        store.requireDriver();
        return new Resharder.Request(
                store.name().toLowerCase(Locale.ROOT),
                storeConfig(store, options, environment),
                positionals.get(0),
                Integer.parseInt(positionals.get(1)),
                options.types.isEmpty() ? List.of() : List.of(options.types.split(",", -1)),
                options.isApplied,
                options.isStopConfirmed);
    }

    /** The settings never allow creating a store, so a mistyped location is reported. */
    private static Config storeConfig(StoreOption.Kind store, Options options, Map<String, String> environment) {
        return switch (store) {
            case SQLITE -> {
                Path journal = options.data.journalPath().toAbsolutePath().normalize();
                yield ConfigFactory.parseMap(Map.of(
                        "muster.persistence.sqlite.file",
                        DataOption.requireExists(journal).toString()));
            }
            case POSTGRESQL -> {
                String file = options.servers.configFile();
                PostgresqlSettings unused = options.postgresql.settings(environment, file); // Validates them.
                yield options.postgresql
                        .config(environment, file)
                        .withOnlyPath(PostgresqlSettings.ROOT)
                        .resolve();
            }
            case CASSANDRA -> {
                Config all = options.servers.config();
                yield ConfigFactory.parseMap(Map.of(CASSANDRA_ROOT + ".schema", "required"))
                        .withFallback(all.withOnlyPath(CASSANDRA_ROOT))
                        .withFallback(all.withOnlyPath(DriverSettings.ROOT));
            }
        };
    }
}
