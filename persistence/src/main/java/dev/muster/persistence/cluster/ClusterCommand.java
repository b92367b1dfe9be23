package dev.muster.persistence.cluster;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.postgresql.PostgresqlWitness;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.StartupCheck;
import dev.muster.persistence.sqlite.SqliteSettings;
import dev.muster.persistence.sqlite.SqliteWitness;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code ./muster ctl cluster}. {@code show} prints the voting members in a cluster's record.
 * {@code without} removes permanently lost members, so that a cluster that has lost its quorum can continue.
 */
public final class ClusterCommand {
    private static final String CONFIRM_FLAG = "--they-are-stopped";

    private static final String USAGE = """
            usage: muster ctl cluster show NAME [OPTIONS]
                   muster ctl cluster without NAME HOST:PORT,... [--they-are-stopped] [OPTIONS]
              show                     lists the voting members of the cluster NAME
              without                  removes permanently lost members, so that the others can continue without their former quorum;
                                       a dry run unless confirmed
              --they-are-stopped       confirms the removal. Make sure that these members are stopped and stay stopped: nothing else fences them
            """ + ClusterStoreOptions.USAGE;

    private static final class Options {
        @Option(names = CONFIRM_FLAG, arity = "0")
        boolean isConfirmed;

        @Mixin
        ClusterStoreOptions store;

        Options(Map<String, String> environment) {
            this.store = new ClusterStoreOptions(environment);
        }
    }

    /** The parsed command line. */
    private record ParsedCommand(String action, String clusterName, List<String> lostAddresses, boolean isConfirmed) {}

    private ClusterCommand() {}

    /**
     * Runs the command and exits the JVM: with 0 on success, 1 if the operation is unconfirmed or currently impossible,
     * and 2 if the arguments are invalid.
     *
     * @param arguments {@code show NAME} or {@code without NAME HOST:PORT,...}, followed by options
     */
    public static void main(String[] arguments) throws Exception {
        StoreCommandResult.runAndExit(() -> new StoreCommandResult(0, run(List.of(arguments), System.getenv())));
    }

    /**
     * Runs the command without exiting.
     *
     * @return the text to print
     * @throws IllegalArgumentException if the arguments are invalid
     * @throws IllegalStateException if the operation is unconfirmed or currently impossible; the record is then
     *     unchanged
     */
    public static String run(List<String> arguments, Map<String, String> environment) throws InterruptedException {
        Options options = new Options(environment);
        ParseResult parsed = CommandArguments.parse(options, arguments, word -> !word.startsWith("--"), USAGE);
        ParsedCommand command = parseCommand(parsed.unmatched(), options.isConfirmed);
        return switch (options.store.select(parsed)) {
            case SQLITE -> runOnSqlite(command, options.store.sqliteJournal());
            case CASSANDRA -> runOnCassandra(command, options.store.cassandraConfig());
            case POSTGRESQL -> runOnPostgresql(command, options.store);
        };
    }

    private static ParsedCommand parseCommand(List<String> positionals, boolean isConfirmed) {
        if (positionals.size() == 2 && positionals.get(0).equals("show")) {
            return new ParsedCommand("show", positionals.get(1), List.of(), isConfirmed);
        } else if (positionals.size() == 3 && positionals.get(0).equals("without")) {
            return new ParsedCommand(
                    "without", positionals.get(1), List.of(positionals.get(2).split(",", -1)), isConfirmed);
        }
        throw new IllegalArgumentException(USAGE);
    }

    private static String runOnSqlite(ParsedCommand command, Path journal) throws InterruptedException {
        try (SqliteWitness witness = new SqliteWitness(SqliteSettings.of(journal), command.clusterName())) {
            return execute(command, new LostMemberRemover(witness, maxLeaseDuration(ConfigFactory.load())));
        }
    }

    private static String runOnPostgresql(ParsedCommand command, ClusterStoreOptions store)
            throws InterruptedException {
        PostgresqlSettings settings = store.postgresqlSettings();
        Duration leaseDuration = maxLeaseDuration(store.postgresqlConfig());
        // Reports an unusable database at once, where the witness would retry until its timeout.
        StartupCheck.run(settings);
        try (NodeThreads threads = NodeThreads.standalone("muster-postgresql");
                Database database = Database.open(settings, threads, () -> {})) {
            return execute(
                    command,
                    new LostMemberRemover(new PostgresqlWitness(database, command.clusterName()), leaseDuration));
        }
    }

    private static String runOnCassandra(ParsedCommand command, Config config) throws InterruptedException {
        ActorSystem system = ActorSystem.create(
                "muster-ctl",
                ConfigFactory.parseString("pekko.loglevel = off, pekko.actor.provider = local")
                        .withFallback(config));
        try {
            return execute(
                    command,
                    new LostMemberRemover(
                            CassandraStore.witness(system, command.clusterName()), maxLeaseDuration(config)));
        } finally {
            system.terminate();
        }
    }

    /**
     * Returns the longest time for which a member may keep acting after it has lost contact with the others: the node
     * lease plus its safety margin. It takes the maximum over all downing profiles, because the command cannot tell
     * which one the nodes use.
     */
    private static Duration maxLeaseDuration(Config config) {
        return Stream.of("local", "lan", "wan")
                .map(profile -> config.getConfig("muster.downing." + profile))
                .map(profile -> profile.getDuration("lease").plus(profile.getDuration("guard")))
                .max(Duration::compareTo)
                .orElseThrow();
    }

    private static String execute(ParsedCommand command, LostMemberRemover remover) throws InterruptedException {
        if (command.action().equals("show")) {
            return describeRecord(command.clusterName(), remover.readRecord());
        }
        if (!command.isConfirmed()) {
            ClusterRecord record = remover.readRecord();
            LostMemberRemover.findVoters(command.lostAddresses(), record);
            List<String> remaining = voterAddresses(record);
            remaining.removeAll(command.lostAddresses());
            throw new IllegalStateException(
                    "nothing was changed. With " + CONFIRM_FLAG + ", the cluster " + command.clusterName()
                            + " continues with " + (remaining.isEmpty() ? "the nodes that form it again" : remaining)
                            + " and without " + command.lostAddresses()
                            + ". First make sure that the removed members are stopped and stay stopped");
        }
        return describeRecord(command.clusterName(), remover.removeMembers(command.lostAddresses()))
                + "\nRunning members continue automatically; stopped members continue once they are started.";
    }

    private static String describeRecord(String clusterName, ClusterRecord record) {
        List<String> voters = voterAddresses(record);
        return voters.isEmpty()
                ? "The cluster " + clusterName + " has no members left; the next nodes to start will form it again."
                : "The cluster " + clusterName + " (" + Long.toHexString(record.clusterId()) + ") has " + voters.size()
                        + " voting members: " + String.join(", ", voters) + ".";
    }

    private static List<String> voterAddresses(ClusterRecord record) {
        return new ArrayList<>(record.voters().stream().map(NodeId::address).toList());
    }
}
