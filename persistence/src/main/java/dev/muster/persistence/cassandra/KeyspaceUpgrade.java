package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DriverException;
import com.datastax.oss.driver.api.core.cql.ResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.metadata.NodeState;
import dev.muster.membership.NodeId;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.plugin.NodeListFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code ./muster ctl upgrade-keyspace}, the one-way step from tables of version 2 to version 3. It rewrites
 * no data, and continues where an interrupted run has stopped. Each change reaches every server before the next is made.
 *
 * <p>The rename makes the step safe, as {@link CassandraEventTable} explains. The check of the members only keeps the operator
 * from locking out nodes that still serve.
 */
public final class KeyspaceUpgrade {
    private static final String USAGE = """
            usage: muster ctl upgrade-keyspace [--apply] [OPTIONS]
              Switches a Cassandra keyspace to the fast journal fence while its nodes serve. Earlier releases of Muster
              cannot use the keyspace afterward. If the command is interrupted, run it again.
              --apply                  changes the tables; without it, the command only checks that it could
              --ignore HOST:PORT,...   members that have stopped for good, or that run without a store
              --no-old-nodes           confirms that no earlier release runs, if the store keeps no record of members
            """ + ServerOptions.USAGE;

    private static final Duration AGREEMENT_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private static final class Options {
        @Option(names = "--apply", arity = "0")
        boolean isApplied;

        @Option(names = "--no-old-nodes", arity = "0")
        boolean isConfirmed;

        @Option(names = "--ignore")
        String ignored = "";

        @Mixin
        ServerOptions servers = new ServerOptions();
    }

    private final CqlSession session;
    private final String keyspace;

    private KeyspaceUpgrade(CqlSession session, String keyspace) {
        this.session = session;
        this.keyspace = keyspace;
    }

    /**
     * Runs the command, and returns the text to print.
     *
     * @throws IllegalArgumentException if the arguments are invalid
     * @throws IllegalStateException if the keyspace cannot be upgraded now
     */
    public static String run(List<String> arguments) throws InterruptedException {
        Options options = new Options();
        CommandArguments.parse(options, arguments, word -> false, USAGE);
        CassandraSettings settings =
                CassandraSettings.from(options.servers.config()).withRequiredSchema();
        String keyspace = settings.keyspace();
        try (CqlSession session = DriverSessions.await(DriverSessions.open(settings.driver()))) {
            StoreIdentity store = DriverSessions.await(CassandraSchema.verifyOrCreate(session, settings));
            if (store.version() == CassandraSchema.VERSION) {
                return "The keyspace " + keyspace + " already has the fast fence.";
            }
            KeyspaceUpgrade upgrade = new KeyspaceUpgrade(session, keyspace);
            DriverSessions.await(CassandraRisks.find(session, settings, CassandraSchema.VERSION)).stream()
                    .filter(risk -> risk.name().isEmpty())
                    .findFirst()
                    .ifPresent(risk -> {
                        throw new IllegalStateException("The keyspace was not upgraded, because " + risk.description());
                    });
            upgrade.requireNoOldMember(List.of(options.ignored.strip().split("\\s*,\\s*", -1)), options.isConfirmed);
            upgrade.requireServersUp();
            upgrade.awaitAgreement();
            if (!options.isApplied) {
                return "The keyspace " + keyspace + " can be upgraded. Add --apply to do so, which cannot be undone.";
            }
            upgrade.apply();
            return "The keyspace " + keyspace
                    + " now has the fast fence. Each entity uses it from its next activation.";
        }
    }

    /** Returns the row of the table {@code store} in which the node at an address records its uid. */
    static String rowOf(NodeId node) {
        return "version-3-node-" + node.address();
    }

    private void requireNoOldMember(List<String> ignored, boolean isConfirmed) {
        boolean hasMembers = false;
        List<String> old = new ArrayList<>();
        for (Row cluster : execute("SELECT name, voters FROM " + keyspace + ".cluster_record")) {
            // A name with a colon lists nodes that are starting, and no cluster.
            if (String.valueOf(cluster.getString("name")).contains(":") || cluster.isNull("voters")) {
                continue;
            }
            for (NodeId member : NodeListFormat.parse(String.valueOf(cluster.getString("voters")))) {
                hasMembers = true;
                Row listed = execute("SELECT made_second FROM " + keyspace + ".store WHERE name = ?", rowOf(member))
                        .one();
                if ((listed == null || listed.getLong(0) != member.uid()) && !ignored.contains(member.address())) {
                    old.add(member.address() + " of [" + cluster.getString("name") + "]");
                }
            }
        }
        if (!hasMembers && !isConfirmed) {
            throw new IllegalStateException(
                    "The keyspace was not upgraded, because it has no record of running members."
                            + " The cluster is stopped, or its downing strategy keeps no record. If no node of an earlier release"
                            + " runs or will start, add --no-old-nodes.");
        }
        if (!old.isEmpty()) {
            throw new IllegalStateException(
                    "The keyspace was not upgraded, because these members run an earlier release"
                            + " of Muster: " + String.join(", ", old)
                            + ", or a guardrail refuses their timestamps. Correct that first. If they have stopped for good or"
                            + " run without a store, name them in --ignore.");
        }
    }

    private void requireServersUp() {
        for (Node server : session.getMetadata().getNodes().values()) {
            if (server.getState() == NodeState.DOWN || server.getState() == NodeState.FORCED_DOWN) {
                throw new IllegalStateException(
                        "The keyspace was not upgraded, because the server " + server.getEndPoint() + " is down.");
            }
        }
    }

    private void apply() throws InterruptedException {
        Set<String> columns = new HashSet<>();
        execute(
                        "SELECT column_name FROM system_schema.columns WHERE keyspace_name = ? AND table_name = 'event'",
                        keyspace.toLowerCase(Locale.ROOT))
                .forEach(row -> columns.add(String.valueOf(row.getString(0))));
        // The script creates only what is missing, which is the table of the takeover counters.
        DriverSessions.await(CassandraSchema.createAndCheckSchemaAgreement(session, keyspace, "{}"), 300);
        awaitAgreement();
        String missing = CassandraSchema.ADDED_COLUMNS.entrySet().stream()
                .filter(column -> !columns.contains(column.getKey()))
                .map(column -> column.getKey() + " " + column.getValue())
                .collect(Collectors.joining(", "));
        if (!missing.isEmpty()) {
            execute("ALTER TABLE " + keyspace + ".event ADD (" + missing + ")");
            awaitAgreement();
        }
        if (columns.contains("partition_nr")) {
            execute("ALTER TABLE " + keyspace + ".event RENAME partition_nr TO part_nr");
            awaitAgreement();
        }
        execute("UPDATE " + keyspace + ".store SET version = " + CassandraSchema.VERSION
                + " WHERE name = 'muster' IF version = " + CassandraSchema.PREVIOUS_VERSION);
    }

    /** The driver's own check would ignore servers that are down. */
    private void awaitAgreement() throws InterruptedException {
        long deadlineNanos = System.nanoTime() + AGREEMENT_TIMEOUT.toNanos();
        while (readSchemaVersions().size() > 1) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException("The servers do not agree on the schema. Start every server, wait until"
                        + " nodetool describecluster shows one version, and run the command again.");
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
    }

    private Set<@Nullable UUID> readSchemaVersions() {
        Set<@Nullable UUID> versions = new HashSet<>();
        ResultSet local = execute("SELECT schema_version FROM system.local");
        local.forEach(row -> versions.add(row.getUuid(0)));
        session.execute(CassandraSchema.withSchemaTimeout("SELECT schema_version FROM system.peers_v2")
                        .setNode(local.getExecutionInfo().getCoordinator()))
                .forEach(row -> versions.add(row.getUuid(0)));
        return versions;
    }

    private ResultSet execute(String cql, Object... values) {
        try {
            return session.execute(CassandraSchema.withSchemaTimeout(cql).setPositionalValues(List.of(values)));
        } catch (DriverException failed) {
            throw new IllegalStateException("Cassandra failed to run " + cql + ": " + failed.getMessage(), failed);
        }
    }
}
