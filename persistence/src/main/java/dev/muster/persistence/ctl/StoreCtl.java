package dev.muster.persistence.ctl;

import dev.muster.persistence.cassandra.KeyspaceUpgrade;
import dev.muster.persistence.cluster.ClusterCommand;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.command.StoreOption;
import dev.muster.persistence.copy.CopyCommand;
import dev.muster.persistence.sqlite.rescue.JournalCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The main class of the commands that work directly on a store. It runs from the class path of any Muster application,
 * and needs only the driver of the store that a command uses:
 *
 * <pre>{@code
 * java -cp 'lib/*' dev.muster.persistence.ctl.StoreCtl schema --print --store postgresql
 * }</pre>
 */
public final class StoreCtl {
    private static final String USAGE = """
            usage: muster ctl COMMAND [OPTIONS]
              schema            prints or creates Muster's tables in PostgreSQL or Cassandra
              upgrade-keyspace  switches a Cassandra keyspace to the fast journal fence
              journal           backs up, checks or rescues the SQLite store, or copies it to PostgreSQL
              cluster           shows a cluster's voting members, or lets it continue without lost members
              reshard           changes the number of shards of a stopped cluster
              restored          records that the store was restored from a backup
            Run a command with --help to list its options.""";

    private StoreCtl() {}

    /**
     * Runs a command and exits the JVM: with 0 on success, 1 if the command failed or found a problem, and 2 if the
     * arguments or settings are invalid or the store's driver is missing.
     *
     * @param arguments the name of a command, followed by its arguments
     */
    public static void main(String[] arguments) throws Exception {
        StoreCommandResult.runAndExit(() -> run(List.of(arguments), System.getenv()));
    }

    static StoreCommandResult run(List<String> arguments, Map<String, String> environment) throws Exception {
        if (arguments.isEmpty()) {
            throw new IllegalArgumentException(USAGE);
        }
        List<String> rest = arguments.subList(1, arguments.size());
        return switch (arguments.get(0)) {
            case "schema" -> new StoreCommandResult(0, StoreSchemaCommand.run(rest, environment));
            case "upgrade-keyspace" -> upgradeKeyspace(rest);
            case "journal" -> runJournalCommand(rest, environment);
            case "cluster" -> new StoreCommandResult(0, ClusterCommand.run(rest, environment));
            case "reshard" -> ReshardCommand.run(rest, environment);
            case "restored" -> RestoredCommand.run(rest, environment);
            case "help", "--help", "-h" -> new StoreCommandResult(0, USAGE);
            default -> throw CommandArguments.invalidArguments(arguments.get(0), USAGE);
        };
    }

    private static StoreCommandResult upgradeKeyspace(List<String> arguments) throws InterruptedException {
        StoreOption.Kind.CASSANDRA.requireDriver();
        return new StoreCommandResult(0, KeyspaceUpgrade.run(arguments));
    }

    private static StoreCommandResult runJournalCommand(List<String> arguments, Map<String, String> environment) {
        StoreOption.Kind.SQLITE.requireDriver();
        List<String> rest = new ArrayList<>(arguments);
        // As with the other journal commands, --data FOLDER may come first.
        int commandIndex = rest.indexOf("--data") == 0 ? 2 : 0;
        if (rest.indexOf("copy") != commandIndex) {
            return JournalCommand.run(arguments, environment);
        }
        rest.remove(commandIndex);
        return CopyCommand.run(rest, environment);
    }
}
