package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.CqlSession;
import com.typesafe.config.ConfigException;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.command.StoreOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code ./muster ctl schema}, which prints ({@code --print}) or creates ({@code --apply}) Muster's
 * Cassandra tables.
 */
public final class SchemaCommand {
    /** The help text for the options. */
    public static final String OPTIONS_USAGE = """
              --copies N               the replication factor of a new keyspace; default 3
              --copies DC=N,...        the same for several data centers
            """ + ServerOptions.USAGE;

    private static final String USAGE = "usage: muster ctl schema --print | --apply [OPTIONS]\n" + OPTIONS_USAGE;

    private static final String FACTOR_PATTERN = "[1-9][0-9]?";
    private static final int DEFAULT_FACTOR = 3;
    private static final long APPLY_TIMEOUT_SECONDS = 300;

    /** The command's options, which can be parsed without the Cassandra driver. */
    public static final class Options {
        String action = "";

        @Option(names = "--print", arity = "0")
        void setPrint(boolean isPresent) {
            action = isPresent ? "--print" : action;
        }

        @Option(names = "--apply", arity = "0")
        void setApply(boolean isPresent) {
            action = isPresent ? "--apply" : action;
        }

        @Option(names = "--copies")
        @Nullable
        String copies;

        @Mixin
        ServerOptions servers = new ServerOptions();

        /** Returns {@code --print}, {@code --apply} or an empty string. */
        public String action() {
            return action;
        }

        /** Returns the value of {@code --config}, or an empty string. */
        public String configFile() {
            return servers.configFile();
        }
    }

    private SchemaCommand() {}

    /**
     * Runs the command and exits the JVM: with 0 on success, 1 if the tables cannot be created, and 2 if the arguments
     * or settings are invalid.
     *
     * @param arguments {@code --print} or {@code --apply}, optionally with {@code --copies}, {@code --servers},
     *     {@code --datacenter}, {@code --keyspace} and {@code --config}
     */
    public static void main(String[] arguments) throws Exception {
        StoreCommandResult.runAndExit(() -> new StoreCommandResult(0, run(List.of(arguments))));
    }

    /**
     * Runs the command without exiting.
     *
     * @return the text to print
     * @throws IllegalArgumentException if the arguments are invalid
     * @throws ConfigException if the settings cannot be read
     * @throws IllegalStateException if the tables cannot be created
     */
    public static String run(List<String> arguments) {
        Options options = new Options();
        CommandArguments.parse(options, arguments, word -> false, USAGE);
        return run(options);
    }

    /** Runs the command with options that are already parsed, and returns the text to print. */
    public static String run(Options options) {
        StoreOption.Kind.CASSANDRA.requireDriver();
        CassandraSettings settings = CassandraSettings.from(options.servers.config());
        KeyspaceReplication requested =
                parseReplicationFactors(options.copies, settings.driver().getString(DriverSettings.DATACENTER));
        return switch (options.action) {
            case "--print" -> CassandraSchema.renderScript(settings.keyspace(), requested.toCql());
            case "--apply" -> createTablesAndReport(settings, requested, options.copies != null);
            default -> throw new IllegalArgumentException(USAGE);
        };
    }

    private static KeyspaceReplication parseReplicationFactors(@Nullable String copies, String localDatacenter) {
        SortedMap<String, Integer> factors = new TreeMap<>();
        if (copies == null || copies.matches(FACTOR_PATTERN)) {
            factors.put(localDatacenter, copies == null ? DEFAULT_FACTOR : Integer.parseInt(copies));
            return new KeyspaceReplication(factors, true);
        }
        for (String entry : copies.split(",", -1)) {
            String[] parts = entry.split("=", -1);
            if (!entry.matches("[\\w.-]+=" + FACTOR_PATTERN)
                    || factors.put(parts[0], Integer.parseInt(parts[1])) != null) {
                throw CommandArguments.invalidArguments("--copies " + copies, USAGE);
            }
        }
        return new KeyspaceReplication(factors, true);
    }

    private static String createTablesAndReport(
            CassandraSettings settings, KeyspaceReplication requested, boolean isExplicit) {
        try (CqlSession session = DriverSessions.await(DriverSessions.open(settings.driver()))) {
            Map<String, Integer> servers = KeyspaceReplication.countServersByDatacenter(session);
            Optional<KeyspaceReplication> existing =
                    DriverSessions.await(KeyspaceReplication.read(session, settings.keyspace()));
            if (existing.isEmpty()) {
                requireEnoughServers(requested, servers);
            }
            KeyspaceReplication actual = existing.orElse(requested);
            boolean isAgreed = DriverSessions.await(
                    CassandraSchema.createAndCheckSchemaAgreement(session, settings.keyspace(), requested.toCql()),
                    APPLY_TIMEOUT_SECONDS);
            StoreIdentity store = DriverSessions.await(CassandraSchema.verifyOrCreate(session, settings));

            List<String> warnings = new ArrayList<>(actual.findWarnings(settings, servers));
            for (Risk risk : DriverSessions.await(CassandraRisks.find(session, settings, store.version()))) {
                warnings.add("Nodes start only if they accept \"" + risk.name() + "\": " + risk.description() + ".");
            }
            if (isExplicit && !actual.factors().equals(requested.factors())) {
                warnings.add("--copies was ignored, because the keyspace already exists with replication "
                        + actual.toCql() + "." + KeyspaceReplication.HOW_TO_CHANGE);
            }
            if (store.version() < CassandraSchema.VERSION) {
                warnings.add("The keyspace has the slow journal fence. Once all nodes run this release and you will not"
                        + " roll back, switch with: muster ctl upgrade-keyspace --apply");
            }
            if (!isAgreed) {
                warnings.add("The servers do not agree on the schema yet. Start nodes only when nodetool"
                        + " describecluster shows a single schema version.");
            }
            StringBuilder report = new StringBuilder("The keyspace " + settings.keyspace()
                    + " has Muster's tables (identity " + store.identity() + ").");
            warnings.forEach(warning -> report.append("\nWarning: ").append(warning));
            return report.toString();
        }
    }

    /**
     * Rejects a replication factor above the number of servers in its data center, because replicas without a server
     * would count as down from the start.
     */
    private static void requireEnoughServers(KeyspaceReplication requested, Map<String, Integer> servers) {
        requested.factors().forEach((datacenter, factor) -> {
            int available = servers.getOrDefault(datacenter, 0);
            if (factor > available) {
                throw new IllegalStateException("--copies must be at most the number of servers in " + datacenter + ", "
                        + available + ", was " + factor);
            }
        });
    }
}
