package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.servererrors.QueryValidationException;
import com.datastax.oss.driver.api.core.servererrors.UnauthorizedException;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.plugin.PluginFutures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Finds what is unsafe about a keyspace and its servers. A check that the role may not run is a risk too. */
final class CassandraRisks {
    private static final Set<String> TABLES_THAT_MAY_EXPIRE = Set.of("news", "news_second");
    private static final Set<String> TABLES_OF_FENCE = Set.of("event", "takeover");

    private static final String COMMIT_LOG = "commitlog_sync";
    private static final String PAXOS = "paxos_variant";
    private static final String SELECT_SETTINGS =
            "SELECT name, value FROM system_views.settings WHERE name IN ('" + COMMIT_LOG + "', '" + PAXOS + "')";

    private static final Risk UNCHECKED_KEYSPACE = new Risk(
            "unchecked-keyspace",
            "this role may not read system_schema, so the keyspace's replication and tables cannot be checked; run"
                    + " GRANT SELECT ON KEYSPACE system_schema TO ROLE");

    /** What a server has answered about its settings. One that has refused the query has no values. */
    record ServerSettings(String server, Map<String, String> values) {}

    private CassandraRisks() {}

    /** Fails if the schema cannot be read for another reason than a permission. */
    static CompletableFuture<List<Risk>> find(CqlSession session, CassandraSettings settings, int tableVersion) {
        return concat(List.of(
                        findInReplication(session, settings),
                        orUnchecked(readTables(session, settings.keyspace())
                                .thenApply(tables -> findMissingRecord(tables, settings.keyspace()))),
                        findInTables(session, settings.keyspace()),
                        findInServers(session, settings),
                        ServerRestrictions.findRisks(session, settings.keyspace(), tableVersion)))
                .thenApply(risks -> risks.stream().distinct().toList());
    }

    static CompletableFuture<List<Risk>> findInReplication(CqlSession session, CassandraSettings settings) {
        return orUnchecked(KeyspaceReplication.read(session, settings.keyspace())
                .thenApply(found -> found.map(keyspace ->
                                keyspace.findRisks(settings, KeyspaceReplication.countServersByDatacenter(session)))
                        .orElse(List.of())));
    }

    /** Finds the options of tables that delete or hide stored data. */
    static CompletableFuture<List<Risk>> findInTables(CqlSession session, String keyspace) {
        return orUnchecked(readTables(session, keyspace).thenApply(rows -> {
            List<Risk> risks = new ArrayList<>();
            for (Row row : rows.currentPage()) {
                String table = String.valueOf(row.getString(0));
                String name = keyspace + "." + table;
                if (TABLES_OF_FENCE.contains(table) && "NONE".equals(row.getString(2))) {
                    risks.add(Risk.unacceptable("the table " + name + " has read_repair = 'NONE', so an event that one"
                            + " read has returned can vanish; run ALTER TABLE " + name
                            + " WITH read_repair = 'BLOCKING'"));
                }
                if (row.getInt(1) > 0
                        && CassandraSchema.columnsByTable().containsKey(table)
                        && !TABLES_THAT_MAY_EXPIRE.contains(table)) {
                    risks.add(new Risk(
                            "expiring-tables",
                            "the table " + name + " has a default_time_to_live, so Cassandra deletes data that is still"
                                    + " needed; run ALTER TABLE " + name + " WITH default_time_to_live = 0, which"
                                    + " protects only rows that are written afterward"));
                }
            }
            return risks;
        }));
    }

    /** Returns whether a finding of {@link #findInTables} is certain. */
    static boolean isDamaging(Risk risk) {
        return !risk.equals(UNCHECKED_KEYSPACE);
    }

    private static List<Risk> findMissingRecord(AsyncResultSet tables, String keyspace) {
        for (Row row : tables.currentPage()) {
            if ("cluster_record".equals(row.getString(0))) {
                return List.of();
            }
        }
        return tables.hasMorePages()
                ? List.of()
                : List.of(Risk.unacceptable("the keyspace [" + keyspace + "] has no cluster_record table, so nodes that"
                        + " restart during a partition could form a second cluster; add it without downtime with:"
                        + " muster ctl schema --apply"));
    }

    private static CompletableFuture<AsyncResultSet> readTables(CqlSession session, String keyspace) {
        return session.executeAsync(localQuery(
                        "SELECT table_name, default_time_to_live, read_repair FROM system_schema.tables WHERE keyspace_name = '"
                                + keyspace.toLowerCase(Locale.ROOT) + "'"))
                .toCompletableFuture();
    }

    /** Asks each server, because the settings are in its own file. */
    static CompletableFuture<List<Risk>> findInServers(CqlSession session, CassandraSettings settings) {
        Collection<Node> servers = session.getMetadata().getNodes().values();
        if (servers.size() == 1 && DriverSettings.isLoopbackOnly(settings.driver())) {
            return CompletableFuture.completedFuture(List.of());
        }
        return concat(servers.stream()
                        .map(server -> readSettings(session, server))
                        .toList())
                .thenApply(CassandraRisks::findInAnswers);
    }

    /** A server without an answer is no risk while another has one, because nodes must start while one is down. */
    static List<Risk> findInAnswers(List<ServerSettings> answers) {
        List<Risk> risks = new ArrayList<>();
        List<String> periodic = serversWith(answers, COMMIT_LOG, "periodic"::equalsIgnoreCase);
        if (!periodic.isEmpty()) {
            risks.add(new Risk(
                    "periodic-commit-log",
                    "the Cassandra servers " + periodic
                            + " have commitlog_sync: periodic, so a power failure loses acknowledged writes;"
                            + " set it to batch or group in their cassandra.yaml"));
        }
        if (answers.isEmpty()
                || !serversWith(answers, COMMIT_LOG, String::isEmpty).isEmpty()) {
            risks.add(new Risk(
                    "unchecked-commit-log",
                    (answers.isEmpty()
                                    ? "no Cassandra server has answered a query of"
                                    : "this role cannot read the Cassandra servers'")
                            + " commitlog_sync, whose default loses acknowledged writes in a power failure; the check"
                            + " needs GRANT SELECT ON system_views.settings TO ROLE"));
        }
        List<String> unfenced = serversWith(answers, PAXOS, variant -> variant.contains("without_linearizable"));
        if (!unfenced.isEmpty()) {
            risks.add(
                    Risk.unacceptable(
                            "the Cassandra servers " + unfenced + " have a paxos_variant without"
                                    + " linearizable reads, so a former owner could keep writing; set it to v2 in their cassandra.yaml"));
        }
        return risks;
    }

    private static List<String> serversWith(List<ServerSettings> answers, String setting, Predicate<String> condition) {
        return answers.stream()
                .filter(answer -> condition.test(answer.values().getOrDefault(setting, "")))
                .map(ServerSettings::server)
                .sorted()
                .toList();
    }

    /** The result is empty if the server is down, frozen or in another data center. */
    private static CompletableFuture<List<ServerSettings>> readSettings(CqlSession session, Node server) {
        return session.executeAsync(localQuery(SELECT_SETTINGS).setNode(server).setIdempotent(false))
                .toCompletableFuture()
                .handle((rows, failure) -> {
                    Map<String, String> values = new TreeMap<>();
                    if (failure == null) {
                        rows.currentPage()
                                .forEach(row -> values.put(
                                        String.valueOf(row.getString(0)), Objects.toString(row.getString(1), "")));
                    } else if (!(PluginFutures.unwrap(failure) instanceof QueryValidationException)) {
                        return List.of();
                    }
                    return List.of(new ServerSettings(server.getEndPoint().toString(), values));
                });
    }

    private static SimpleStatement localQuery(String cql) {
        return SimpleStatement.newInstance(cql)
                .setExecutionProfileName(DriverSettings.PROFILE)
                .setConsistencyLevel(ConsistencyLevel.ONE)
                .setIdempotent(true);
    }

    private static CompletableFuture<List<Risk>> orUnchecked(CompletableFuture<List<Risk>> check) {
        return check.exceptionallyCompose(failure -> PluginFutures.unwrap(failure) instanceof UnauthorizedException
                ? CompletableFuture.completedFuture(List.of(UNCHECKED_KEYSPACE))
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
