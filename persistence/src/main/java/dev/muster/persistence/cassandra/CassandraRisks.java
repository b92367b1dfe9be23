package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.servererrors.UnauthorizedException;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.plugin.PluginFutures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Finds what is unsafe about a keyspace and its servers. Skips the checks for which the role lacks a permission. */
final class CassandraRisks {
    private static final Set<String> TABLES_THAT_MAY_EXPIRE = Set.of("news", "news_second");
    private static final Set<String> TABLES_OF_FENCE = Set.of("event", "takeover");

    private CassandraRisks() {}

    /** Fails if the schema cannot be read for another reason than a permission. */
    static CompletableFuture<List<Risk>> find(CqlSession session, CassandraSettings settings, int tableVersion) {
        CompletableFuture<List<Risk>> replication = KeyspaceReplication.read(session, settings.keyspace())
                .thenApply(found -> found.map(keyspace ->
                                keyspace.findRisks(settings, KeyspaceReplication.countServersByDatacenter(session)))
                        .orElse(List.of()));
        return concat(List.of(
                unlessForbidden(replication),
                unlessForbidden(checkTables(session, settings.keyspace())),
                checkCommitLogs(session, settings),
                ServerRestrictions.findRisks(session, settings.keyspace(), tableVersion)));
    }

    private static CompletableFuture<List<Risk>> checkTables(CqlSession session, String keyspace) {
        SimpleStatement query = localQuery(
                "SELECT table_name, default_time_to_live, read_repair FROM system_schema.tables WHERE keyspace_name = '"
                        + keyspace.toLowerCase(Locale.ROOT) + "'");
        return session.executeAsync(query).toCompletableFuture().thenApply(rows -> {
            Map<String, Integer> lifetimes = new TreeMap<>();
            List<Risk> risks = new ArrayList<>();
            for (Row row : rows.currentPage()) {
                String table = String.valueOf(row.getString(0));
                lifetimes.put(table, row.getInt(1));
                if (TABLES_OF_FENCE.contains(table) && "NONE".equals(row.getString(2))) {
                    String name = keyspace + "." + table;
                    risks.add(Risk.unacceptable("the table " + name + " has read_repair = 'NONE', so an event that one"
                            + " read has returned can vanish; run ALTER TABLE " + name
                            + " WITH read_repair = 'BLOCKING'"));
                }
            }
            if (!lifetimes.containsKey("cluster_record") && !rows.hasMorePages()) {
                risks.add(Risk.unacceptable("the keyspace [" + keyspace + "] has no cluster_record table, so nodes that"
                        + " restart during a partition could form a second cluster; add it without downtime with:"
                        + " muster ctl schema --apply"));
            }
            for (String table : CassandraSchema.columnsByTable().keySet()) {
                if (lifetimes.getOrDefault(table, 0) > 0 && !TABLES_THAT_MAY_EXPIRE.contains(table)) {
                    String name = keyspace + "." + table;
                    risks.add(new Risk(
                            "expiring-tables",
                            "the table " + name + " has a default_time_to_live, so Cassandra deletes data that is still"
                                    + " needed; run ALTER TABLE " + name + " WITH default_time_to_live = 0, which"
                                    + " protects only rows that are written afterward"));
                }
            }
            return risks;
        });
    }

    /** Asks each server, because the setting is in its own file. */
    private static CompletableFuture<List<Risk>> checkCommitLogs(CqlSession session, CassandraSettings settings) {
        Collection<Node> servers = session.getMetadata().getNodes().values();
        if (servers.size() == 1 && DriverSettings.isLoopbackOnly(settings.driver())) {
            return CompletableFuture.completedFuture(List.of());
        }
        return concat(servers.stream()
                        .map(server -> nameIfPeriodic(session, server))
                        .toList())
                .thenApply(periodic -> periodic.isEmpty()
                        ? List.of()
                        : List.of(new Risk(
                                "periodic-commit-log",
                                "the Cassandra servers "
                                        + periodic.stream().sorted().toList()
                                        + " have commitlog_sync: periodic, so a power failure loses acknowledged writes;"
                                        + " set it to batch or group in their cassandra.yaml")));
    }

    /** The result is empty too if the server is down or remote, or if the role may not read its settings. */
    private static CompletableFuture<List<String>> nameIfPeriodic(CqlSession session, Node server) {
        SimpleStatement query = localQuery("SELECT value FROM system_views.settings WHERE name = 'commitlog_sync'");
        return session.executeAsync(query.setNode(server).setIdempotent(false))
                .toCompletableFuture()
                .handle((rows, unreadable) -> {
                    Row setting = unreadable == null ? rows.one() : null;
                    return setting != null && "periodic".equalsIgnoreCase(setting.getString(0))
                            ? List.of(server.getEndPoint().toString())
                            : List.of();
                });
    }

    private static SimpleStatement localQuery(String cql) {
        return SimpleStatement.newInstance(cql)
                .setExecutionProfileName(DriverSettings.PROFILE)
                .setConsistencyLevel(ConsistencyLevel.ONE)
                .setIdempotent(true);
    }

    private static CompletableFuture<List<Risk>> unlessForbidden(CompletableFuture<List<Risk>> check) {
        return check.exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof UnauthorizedException
                ? CompletableFuture.completedFuture(List.of())
                : CompletableFuture.failedFuture(failure));
    }

    private static <T> CompletableFuture<List<T>> concat(List<CompletableFuture<List<T>>> parts) {
        CompletableFuture<List<T>> all = CompletableFuture.completedFuture(List.of());
        for (CompletableFuture<List<T>> part : parts) {
            all = all.thenCombine(
                    part,
                    (first, second) ->
                            Stream.concat(first.stream(), second.stream()).toList());
        }
        return all;
    }
}
