package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.CqlSession;
import com.typesafe.config.ConfigException;
import dev.muster.persistence.command.Arguments;
import dev.muster.persistence.command.Outcome;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./muster ctl schema}: shows or makes the tables. */
public final class SchemaCommand {
    private static final String USAGE = """
            usage: muster ctl schema --print | --apply [OPTIONS]
              --copies N               of everything there; default 3
            """ + ServerOptions.USAGE;

    static final class Options {
        String action = "";

        @Option(names = "--print", arity = "0")
        void print(boolean isGiven) {
            action = isGiven ? "--print" : action;
        }

        @Option(names = "--apply", arity = "0")
        void apply(boolean isGiven) {
            action = isGiven ? "--apply" : action;
        }

        @Option(names = "--copies")
        String copies = "3";

        @Mixin
        ServerOptions servers = new ServerOptions();
    }

    private SchemaCommand() {}

    /**
     * Exit codes: 0 if all is well, 1 if the tables cannot be made, 2 if the arguments or settings make no sense.
     *
     * @param arguments see the usage
     */
    public static void main(String[] arguments) throws Exception {
        Outcome.exitWith(() -> new Outcome(0, run(List.of(arguments))));
    }

    /**
     * Does what the arguments say.
     *
     * @return what to tell
     * @throws IllegalArgumentException if they make no sense
     * @throws ConfigException if the settings cannot be read
     * @throws IllegalStateException if the tables cannot be made
     */
    static String run(List<String> arguments) {
        Options options = new Options();
        Arguments.read(options, arguments, word -> false, USAGE);
        if (!options.copies.matches("[1-9][0-9]?")) {
            throw Arguments.unusable("--copies " + options.copies, USAGE);
        }
        int copies = Integer.parseInt(options.copies);
        CassandraSettings settings = CassandraSettings.from(options.servers.config());
        return switch (options.action) {
            case "--print" -> Tables.script(settings.keyspace(), replication(settings, copies));
            case "--apply" -> apply(settings, copies);
            default -> throw new IllegalArgumentException(USAGE);
        };
    }

    private static String apply(CassandraSettings settings, int copies) {
        try (CqlSession session = Sessions.await(Sessions.open(settings.driver()))) {
            String replication = replication(settings, copies, session);
            StoreIdentity store = Sessions.await(Tables.create(session, settings.keyspace(), replication)
                    .thenCompose(made -> Tables.require(session, settings)));
            return "The keyspace " + settings.keyspace() + " has Muster's tables (identity " + store.identity() + ").";
        }
    }

    private static String replication(CassandraSettings settings, int copies) {
        return "{'class': 'NetworkTopologyStrategy', '" + settings.driver().getString(DriverSettings.DATACENTER) + "': "
                + copies + "}";
    }

    /** With more copies than servers, no majority would ever answer. */
    private static String replication(CassandraSettings settings, int copies, CqlSession session) {
        String datacenter = settings.driver().getString(DriverSettings.DATACENTER);
        long servers = session.getMetadata().getNodes().values().stream()
                .filter(node -> datacenter.equals(node.getDatacenter()))
                .count();
        if (copies > servers) {
            throw new IllegalStateException("--copies must be at most the number of servers in " + datacenter + ", "
                    + servers + ", was " + copies);
        }
        return replication(settings, copies);
    }
}
