package dev.muster.persistence.cluster;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.persistence.cassandra.ServerOptions;
import dev.muster.persistence.command.Arguments;
import dev.muster.persistence.command.Outcome;
import dev.muster.persistence.sqlite.DataOption;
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
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** {@code ./muster ctl cluster}: shows the record of a cluster, and lets it go on without members that are lost for good. */
public final class ClusterCommand {
    private static final String CONFIRM = "--they-are-stopped";

    private static final String USAGE = """
            usage: muster ctl cluster show NAME [OPTIONS]
                   muster ctl cluster without NAME HOST:PORT,... [--they-are-stopped] [OPTIONS]
              show                     which members count in the cluster NAME
              without                  lets the others go on without these, which are lost for good, where they are too few to do so by
                                       themselves; says first what it would do
              --they-are-stopped       does it. Make sure that none of them runs, nor comes back: nothing else keeps it from acting
              --data FOLDER            where the SQLite journal is, as muster.data of the nodes; default $MUSTER_DATA, or muster-data
            or, if the nodes keep their events in Cassandra, which is so if one of these is given or $MUSTER_STORE is cassandra:
            """ + ServerOptions.USAGE;

    private static final class Options {
        @Option(names = CONFIRM, arity = "0")
        boolean isConfirmed;

        @Mixin
        ServerOptions servers = new ServerOptions();

        @Mixin
        DataOption data;

        Options(Map<String, String> environment) {
            this.data = new DataOption(environment);
        }
    }

    /** What the arguments say. */
    private record Request(String action, String name, List<String> lost, boolean isConfirmed) {}

    private ClusterCommand() {}

    /**
     * Exit codes: 0 if all is well, 1 if it cannot be done now, 2 if the arguments make no sense.
     *
     * @param arguments see the usage
     */
    public static void main(String[] arguments) throws Exception {
        Outcome.exitWith(() -> new Outcome(0, run(List.of(arguments), System.getenv())));
    }

    /**
     * Does what the arguments say.
     *
     * @return what to tell
     * @throws IllegalArgumentException if they make no sense
     * @throws IllegalStateException if it cannot be done now; nothing was changed then
     */
    static String run(List<String> arguments, Map<String, String> environment) throws InterruptedException {
        Options options = new Options(environment);
        ParseResult read = Arguments.read(options, arguments, word -> !word.startsWith("--"), USAGE);
        Request request = request(read.unmatched(), options.isConfirmed);
        boolean isCassandra = read.matchedOptions().stream()
                .map(OptionSpec::longestName)
                .filter(name -> !name.equals(CONFIRM))
                .reduce((earlier, later) -> later)
                .map(last -> !last.equals("--data"))
                .orElse("cassandra".equalsIgnoreCase(environment.get("MUSTER_STORE")));
        return isCassandra ? onCassandra(request, options.servers.config()) : onSqlite(request, options.data);
    }

    private static Request request(List<String> words, boolean isConfirmed) {
        if (words.size() == 2 && words.get(0).equals("show")) {
            return new Request("show", words.get(1), List.of(), isConfirmed);
        } else if (words.size() == 3 && words.get(0).equals("without")) {
            return new Request("without", words.get(1), List.of(words.get(2).split(",", -1)), isConfirmed);
        }
        throw new IllegalArgumentException(USAGE);
    }

    private static String onSqlite(Request request, DataOption data) throws InterruptedException {
        Path journal = DataOption.existing(data.journal().toAbsolutePath().normalize());
        try (SqliteWitness witness = new SqliteWitness(SqliteSettings.of(journal), request.name())) {
            return answer(request, new LostMembers(witness, patience(ConfigFactory.load())));
        }
    }

    private static String onCassandra(Request request, Config config) throws InterruptedException {
        ActorSystem system = ActorSystem.create(
                "muster-ctl",
                ConfigFactory.parseString("pekko.loglevel = off, pekko.actor.provider = local")
                        .withFallback(config));
        try {
            return answer(request, new LostMembers(CassandraStore.witness(system, request.name()), patience(config)));
        } finally {
            system.terminate();
        }
    }

    /** The longest lease that a node may have, whichever profile it runs with. */
    private static Duration patience(Config config) {
        return Stream.of("local", "lan", "wan")
                .map(profile -> config.getConfig("muster.downing." + profile))
                .map(profile -> profile.getDuration("lease").plus(profile.getDuration("guard")))
                .max(Duration::compareTo)
                .orElseThrow();
    }

    private static String answer(Request request, LostMembers members) throws InterruptedException {
        if (request.action().equals("show")) {
            return told(request.name(), members.record());
        }
        if (!request.isConfirmed()) {
            ClusterRecord record = members.record();
            LostMembers.at(request.lost(), record);
            List<String> rest = addresses(record);
            rest.removeAll(request.lost());
            throw new IllegalStateException("nothing was done. With " + CONFIRM + ", the cluster " + request.name()
                    + " goes on with " + (rest.isEmpty() ? "whoever forms it anew" : rest) + ", and without "
                    + request.lost() + ": make sure first that none of these runs, nor comes back");
        }
        return told(request.name(), members.goOnWithout(request.lost()))
                + "\nThey go on by themselves if they run, and as soon as they are started if they do not.";
    }

    private static String told(String name, ClusterRecord record) {
        List<String> voters = addresses(record);
        return voters.isEmpty()
                ? "Nobody is left of the cluster " + name + "; the next nodes form it anew."
                : "In the cluster " + name + " (" + Long.toHexString(record.clusterId()) + ") " + voters.size()
                        + " members count: " + String.join(", ", voters) + ".";
    }

    private static List<String> addresses(ClusterRecord record) {
        return new ArrayList<>(record.voters().stream().map(NodeId::address).toList());
    }
}
