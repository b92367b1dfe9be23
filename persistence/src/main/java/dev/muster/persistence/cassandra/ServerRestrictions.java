package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds guardrails that would break a feature. A role may not read the servers' settings, so this
 * sends one harmless statement of each kind that a guardrail can refuse.
 */
final class ServerRestrictions {
    /** No entity can start twice without it, so its refusal cannot be accepted. */
    private static final String FAST_FENCE = "the fast journal fence, erasing entities and deleting events";

    private ServerRestrictions() {}

    /** Never fails. A probe that cannot run, such as a write by a role that only reads, finds nothing. */
    static CompletableFuture<List<Risk>> findRisks(CqlSession session, String keyspace, int tableVersion) {
        long tomorrowMicros = (System.currentTimeMillis() + Duration.ofDays(1).toMillis()) * 1000;
        String deletion = "DELETE FROM " + keyspace + ".store USING TIMESTAMP %d WHERE name = 'guardrail-probe'";
        String entries = "SELECT second FROM " + keyspace
                + ".news WHERE entity_type = '|probe' AND second = 0 AND slice_group IN "
                + IntStream.rangeClosed(0, 16).mapToObj(Integer::toString).collect(Collectors.joining(", ", "(", ")"));
        SimpleStatement serialRead = statementOf(
                        "SELECT version FROM " + keyspace + ".store WHERE name = 'guardrail-probe'")
                .setConsistencyLevel(ConsistencyLevel.SERIAL);
        List<Risk> risks = new ArrayList<>();
        return probe(
                        session,
                        statementOf(String.format(Locale.ROOT, deletion, tomorrowMicros)),
                        "storing events, and states that have a view",
                        risks)
                .thenCompose(done -> probe(
                        session,
                        statementOf(String.format(Locale.ROOT, deletion, Erasure.TIMESTAMP_MICROS)),
                        tableVersion == CassandraSchema.VERSION ? FAST_FENCE : "erasing entities and deleting events",
                        risks))
                .thenCompose(done -> probe(session, statementOf(entries), "consumers and views", risks))
                .thenCompose(done -> probe(session, serialRead, "the cluster record and the journal fence", risks))
                .handle((done, failure) -> risks);
    }

    private static CompletableFuture<Boolean> probe(
            CqlSession session, SimpleStatement statement, String feature, List<Risk> risks) {
        return session.executeAsync(statement)
                .toCompletableFuture()
                .thenApply(rows -> true)
                .exceptionallyCompose(failure -> {
                    if (PluginFutures.unwrap(failure) instanceof InvalidQueryException refusal) {
                        String description = "Cassandra refuses a statement that is needed for " + feature + " ("
                                + refusal.getMessage() + "); relax that guardrail";
                        risks.add(
                                feature.equals(FAST_FENCE)
                                        ? Risk.unacceptable(description)
                                        : new Risk("cassandra-guardrails", description));
                    }
                    return completedFuture(false);
                });
    }

    private static SimpleStatement statementOf(String cql) {
        return SimpleStatement.newInstance(cql)
                .setExecutionProfileName(DriverSettings.PROFILE)
                .setIdempotent(true);
    }
}
