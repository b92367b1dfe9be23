package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.metadata.Node;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * The replication settings of a keyspace, with checks for settings that risk availability or durability.
 *
 * @param factors the number of replicas per data center. {@code SimpleStrategy} has the single key
 *     {@link #SIMPLE_STRATEGY_KEY}, and an unrecognized strategy has none
 * @param hasDurableWrites whether writes go through the commit log
 */
record KeyspaceReplication(SortedMap<String, Integer> factors, boolean hasDurableWrites) {
    static final String SIMPLE_STRATEGY_KEY = "replication_factor";

    /** Cassandra streams no data to new replicas, so until the repair has ended, a quorum can miss acknowledged writes. */
    static final String HOW_TO_CHANGE =
            " To change the replication, stop all Muster nodes, run a full repair, use ALTER KEYSPACE, and run a full repair again before you start them. Running nodes could lose writes. Every range must keep one of its replicas, or the repair cannot find its data; a change of strategy does not ensure that.";

    private static final int MIN_FAULT_TOLERANT = 3;

    KeyspaceReplication {
        factors = Collections.unmodifiableSortedMap(new TreeMap<>(factors));
    }

    /** Reads the replication of a keyspace; the result is empty if the keyspace does not exist. */
    static CompletableFuture<Optional<KeyspaceReplication>> read(CqlSession session, String keyspace) {
        SimpleStatement query = SimpleStatement.newInstance(
                        "SELECT replication, durable_writes FROM system_schema.keyspaces WHERE keyspace_name = ?",
                        keyspace.toLowerCase(Locale.ROOT))
                .setExecutionProfileName(DriverSettings.READS_PROFILE)
                .setConsistencyLevel(ConsistencyLevel.ONE)
                .setIdempotent(true);
        return session.executeAsync(query)
                .toCompletableFuture()
                .thenApply(rows -> Optional.ofNullable(rows.one()).map(KeyspaceReplication::fromRow));
    }

    private static KeyspaceReplication fromRow(Row row) {
        SortedMap<String, Integer> factors = new TreeMap<>();
        Objects.requireNonNull(row.getMap("replication", String.class, String.class))
                .forEach((option, value) -> {
                    if (value.matches("[0-9]{1,9}")) {
                        factors.put(option, Integer.parseInt(value));
                    }
                });
        return new KeyspaceReplication(factors, row.getBoolean("durable_writes"));
    }

    /** Counts the servers of each data center, including those that are down. */
    static SortedMap<String, Integer> countServersByDatacenter(CqlSession session) {
        return session.getMetadata().getNodes().values().stream()
                .map(Node::getDatacenter)
                .filter(Objects::nonNull)
                .collect(Collectors.toMap(name -> name, name -> 1, Integer::sum, TreeMap::new));
    }

    /** Returns the CQL map for {@code WITH replication = ...}. */
    String toCql() {
        String strategy = factors.containsKey(SIMPLE_STRATEGY_KEY) ? "SimpleStrategy" : "NetworkTopologyStrategy";
        return factors.entrySet().stream()
                .map(factor -> ", '" + factor.getKey().replace("'", "''") + "': " + factor.getValue())
                .collect(Collectors.joining("", "{'class': '" + strategy + "'", "}"));
    }

    /**
     * Returns one warning for each replication setting that risks availability or durability. A single replica causes
     * no warning if the only server is on this machine, which indicates development.
     */
    List<String> findWarnings(CassandraSettings settings, Map<String, Integer> servers) {
        String subject = "The keyspace [" + settings.keyspace() + "] ";

        String local = settings.driver().getString(DriverSettings.DATACENTER);
        int allServers = sumValues(servers);
        List<String> warnings = new ArrayList<>();
        factors.forEach((datacenter, factor) -> {
            boolean isSimpleStrategy = datacenter.equals(SIMPLE_STRATEGY_KEY);
            int available = isSimpleStrategy ? allServers : servers.getOrDefault(datacenter, 0);
            if (factor > available) {
                warnings.add(subject + "has a replication factor of " + factor
                        + (isSimpleStrategy ? "" : " in " + datacenter)
                        + ", but the number of servers is " + available
                        + ". The missing replicas count as down. Add servers or lower the factor." + HOW_TO_CHANGE);
            }
        });
        int quorumReplicas = DriverSettings.isLocalQuorumUsed(settings.driver())
                ? factors.getOrDefault(SIMPLE_STRATEGY_KEY, factors.getOrDefault(local, 0))
                : sumValues(factors);
        boolean isDevelopment =
                quorumReplicas == 1 && allServers == 1 && DriverSettings.isLoopbackOnly(settings.driver());
        if (!factors.isEmpty() && quorumReplicas < MIN_FAULT_TOLERANT && !isDevelopment) {
            warnings.add(subject + "has a replication factor of " + quorumReplicas
                    + ", so requests fail as soon as one server" + " is down. Production needs at least "
                    + MIN_FAULT_TOLERANT + "." + HOW_TO_CHANGE);
        }
        if (DriverSettings.isLocalQuorumUsed(settings.driver())
                && factors.containsKey(local)
                && 2 * quorumReplicas <= sumValues(factors)) {
            warnings.add(subject + "has " + quorumReplicas + " of its " + sumValues(factors) + " replicas in " + local
                    + ". The cluster record needs a majority of all replicas, so no cluster can form while the other data centers are down. Keep most replicas in "
                    + local + "." + HOW_TO_CHANGE);
        }
        if (factors.containsKey(SIMPLE_STRATEGY_KEY) && servers.size() > 1) {
            warnings.add(subject + "uses SimpleStrategy, which ignores data centers, but Cassandra has "
                    + servers.keySet() + ". It needs NetworkTopologyStrategy." + HOW_TO_CHANGE);
        }
        if (!hasDurableWrites) {
            warnings.add(subject + "has durable_writes = false, so a server that crashes loses acknowledged writes."
                    + " Turn it on with ALTER KEYSPACE.");
        }
        return warnings;
    }

    private static int sumValues(Map<String, Integer> counts) {
        return counts.values().stream().mapToInt(Integer::intValue).sum();
    }
}
