package dev.muster.persistence.ctl;

import dev.muster.persistence.cluster.ClusterStoreOptions;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.command.StoreOption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;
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
              --separator TYPE=CHAR    changes the separator of a type's @PlacementKey; TYPE= removes it. Repeatable
              --types TYPE,...         also converts these types, which only an earlier version of Muster has hosted
            """ + ClusterStoreOptions.USAGE;

    private static final class Options {
        @Option(names = "--apply", arity = "0")
        boolean isApplied;

        @Option(names = "--they-are-stopped", arity = "0")
        boolean isStopConfirmed;

        @Option(names = "--types")
        String types = "";

        @Option(names = "--separator")
        Map<String, String> separators = new TreeMap<>();

        @Mixin
        ClusterStoreOptions store;

        Options(Map<String, String> environment) {
            this.store = new ClusterStoreOptions(environment);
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
        StoreOption.Kind store = options.store.select(parsed);
        return new Resharder.Request(
                store.name().toLowerCase(Locale.ROOT),
                options.store.storeConfig(store),
                positionals.get(0),
                Integer.parseInt(positionals.get(1)),
                options.types.isEmpty() ? List.of() : List.of(options.types.split(",", -1)),
                options.separators,
                options.isApplied,
                options.isStopConfirmed);
    }
}
