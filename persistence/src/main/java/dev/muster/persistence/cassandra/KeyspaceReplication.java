package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.metadata.Node;
import dev.muster.membership.risk.Risk;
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
     * Returns the settings that can lose acknowledged writes. A single replica is none of them if the only server is on
     * this machine, which indicates development.
     */
    List<Risk> findRisks(CassandraSettings settings, Map<String, Integer> servers) {
        String subject = "the keyspace [" + settings.keyspace() + "] ";
        String howToChange = HOW_TO_CHANGE.substring(0, HOW_TO_CHANGE.length() - 1);
        List<Risk> risks = new ArrayList<>();
        if (sumValues(factors) == 1 && !(sumValues(servers) == 1 && DriverSettings.isLoopbackOnly(settings.driver()))) {
            risks.add(new Risk(
                    "single-replica",
                    subject
                            + "has a replication factor of 1, so its data is lost with one server. Production needs at least "
                            + MIN_FAULT_TOLERANT + "." + howToChange));
        }
        if (factors.containsKey(SIMPLE_STRATEGY_KEY) && servers.size() > 1) {
            risks.add(new Risk(
                    "simple-strategy",
                    subject + "uses SimpleStrategy, which may put all replicas into one of the data centers "
                            + servers.keySet() + ". It needs NetworkTopologyStrategy." + howToChange));
        }
        if (!hasDurableWrites) {
            risks.add(new Risk(
                    "non-durable-keyspace",
                    subject
                            + "has durable_writes = false, so a server that crashes loses acknowledged writes; run ALTER KEYSPACE "
                            + settings.keyspace() + " WITH durable_writes = true"));
        }
        return risks;
    }

    /** Returns one warning for each setting with which requests fail sooner than necessary. */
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
        if (sumValues(factors) > 1 && quorumReplicas < MIN_FAULT_TOLERANT) {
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
        return warnings;
    }

    private static int sumValues(Map<String, Integer> counts) {
        return counts.values().stream().mapToInt(Integer::intValue).sum();
    }
}
