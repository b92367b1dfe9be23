package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds guardrails and table options that would break a feature. A role may not read the servers' settings, so this
 * sends one harmless statement of each kind that a guardrail can refuse.
 */
final class ServerRestrictions {
    private static final Set<String> TABLES_THAT_MAY_EXPIRE = Set.of("news", "news_second");

    private ServerRestrictions() {}

    /** Never fails. A probe that cannot run, such as a write by a role that only reads, gives no warning. */
    static CompletableFuture<List<String>> findWarnings(CqlSession session, String keyspace) {
        long tomorrowMicros = (System.currentTimeMillis() + Duration.ofDays(1).toMillis()) * 1000;
        String deletion = "DELETE FROM " + keyspace + ".store USING TIMESTAMP %d WHERE name = 'guardrail-probe'";
        String entries = "SELECT second FROM " + keyspace
                + ".news WHERE entity_type = '|probe' AND second = 0 AND slice_group IN "
                + IntStream.rangeClosed(0, 16).mapToObj(Integer::toString).collect(Collectors.joining(", ", "(", ")"));
        List<String> warnings = new ArrayList<>();
        return probe(
                        session,
                        String.format(Locale.ROOT, deletion, tomorrowMicros),
                        "storing events, and states that have a view",
                        warnings)
                .thenCompose(done -> probe(
                        session,
                        String.format(Locale.ROOT, deletion, Erasure.TIMESTAMP_MICROS),
                        "erasing entities and deleting events",
                        warnings))
                .thenCompose(done -> probe(session, entries, "consumers and views", warnings))
                .thenCompose(done -> findExpiringTables(session, keyspace, warnings))
                .handle((done, failure) -> warnings);
    }

    private static CompletableFuture<Boolean> probe(
            CqlSession session, String cql, String feature, List<String> warnings) {
        return session.executeAsync(statementOf(cql))
                .toCompletableFuture()
                .thenApply(rows -> true)
                .exceptionallyCompose(failure -> {
                    if (PluginFutures.unwrap(failure) instanceof InvalidQueryException refusal) {
                        warnings.add("Cassandra refuses a statement that is needed for " + feature + " ("
                                + refusal.getMessage() + "). Relax that guardrail.");
                    }
                    return completedFuture(false);
                });
    }

    private static CompletableFuture<?> findExpiringTables(CqlSession session, String keyspace, List<String> warnings) {
        String cql = "SELECT table_name, default_time_to_live FROM system_schema.tables WHERE keyspace_name = '"
                + keyspace.toLowerCase(Locale.ROOT) + "'";
        return session.executeAsync(statementOf(cql))
                .toCompletableFuture()
                .thenAccept(tables -> tables.currentPage().forEach(row -> {
                    String table = row.getString(0);
                    if (row.getInt(1) > 0
                            && CassandraSchema.columnsByTable().containsKey(table)
                            && !TABLES_THAT_MAY_EXPIRE.contains(table)) {
                        warnings.add(
                                "The table " + keyspace + "." + table
                                        + " has a default_time_to_live, so Cassandra deletes data that is still needed. Set it to 0.");
                    }
                }));
    }

    private static SimpleStatement statementOf(String cql) {
        return SimpleStatement.newInstance(cql)
                .setExecutionProfileName(DriverSettings.PROFILE)
                .setIdempotent(true);
    }
}
