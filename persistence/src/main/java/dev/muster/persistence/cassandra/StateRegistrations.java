package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.view.ExpiringValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The types whose states are announced in the {@link StateIndex}. They are the rows of one partition of {@code news},
 * so they need no table of their own. Thread safe.
 *
 * <p>A registration has a random id, by which the offsets of another store or an earlier registration are recognized.
 * Writers cache the registrations for {@link #MAX_AGE}, so a new one is stored negated until all of them must have seen
 * it.
 */
final class StateRegistrations {
    static final Duration MAX_AGE = Duration.ofSeconds(5);

    /** The time that the servers get for a write which was sent unannounced by a node that has died since. */
    private static final Duration WRITE_MARGIN = Duration.ofSeconds(3);

    private static final long MAX_ID = 999_999_999_999_999_999L;
    private static final String WHERE_PARTITION = " WHERE entity_type = '$followed' AND second = 0 AND slice_group = 0";
    private static final String IF_UNCHANGED =
            WHERE_PARTITION + " AND persistence_id = ? AND first_nr = 0 IF last_nr = ?";
    private static final String SELECT = "SELECT persistence_id, last_nr FROM ${keyspace}.news" + WHERE_PARTITION;
    private static final String INSERT =
            "INSERT INTO ${keyspace}.news (entity_type, second, slice_group, persistence_id, first_nr, last_nr)"
                    + " VALUES ('$followed', 0, 0, ?, 0, ?) IF NOT EXISTS USING TTL 0";
    private static final String UPDATE = "UPDATE ${keyspace}.news USING TTL 0 SET last_nr = ?" + IF_UNCHANGED;
    private static final String DELETE = "DELETE FROM ${keyspace}.news" + IF_UNCHANGED;

    private final CassandraSession session;
    private final AsyncClock clock;
    private final ExpiringValue<Map<String, Long>> cache;

    StateRegistrations(CassandraSession session, AsyncClock clock) {
        this.session = session;
        this.clock = clock;
        this.cache = new ExpiringValue<>(MAX_AGE, clock::nanos, () -> readAll(session));
    }

    /** Returns the id that a type's registration had at most {@link #MAX_AGE} ago, or 0 if it had none. */
    CompletableFuture<Long> find(String entityType) {
        return cache.get().thenApply(ids -> Math.abs(ids.getOrDefault(entityType, 0L)));
    }

    /** Completes with the id of a type's registration once every writer announces its states. */
    CompletableFuture<Long> register(String entityType) {
        long proposed = -ThreadLocalRandom.current().nextLong(1, MAX_ID);
        return change(INSERT, entityType, proposed).thenCompose(result -> {
            long stored = result.wasApplied()
                    ? proposed
                    : Objects.requireNonNull(result.one()).getLong("last_nr");
            return stored > 0
                    ? completedFuture(stored)
                    : clock.completeAfter(MAX_AGE.plus(WRITE_MARGIN))
                            .thenCompose(waited -> change(UPDATE, -stored, entityType, stored))
                            .thenApply(updated -> -stored);
        });
    }

    /** Ends the registrations of all other types. */
    CompletableFuture<?> retain(Set<String> followedTypes) {
        return readAll(session).thenCompose(ids -> {
            CompletableFuture<?> removed = completedFuture(true);
            for (Map.Entry<String, Long> registration : ids.entrySet()) {
                if (!followedTypes.contains(registration.getKey())) {
                    removed = removed.thenCompose(
                                    previous -> change(DELETE, registration.getKey(), registration.getValue()))
                            .thenRun(cache::invalidate);
                }
            }
            return removed;
        });
    }

    private CompletableFuture<AsyncResultSet> change(String cql, Object... values) {
        return session.bind(cql, values)
                .thenCompose(write -> session.executeConditional(write, "the list of types that have views"));
    }

    private static CompletableFuture<Map<String, Long>> readAll(CassandraSession session) {
        return session.queryAllRows(SELECT).thenApply(rows -> {
            Map<String, Long> ids = new HashMap<>();
            for (Row row : rows) {
                ids.put(row.getString(0), row.getLong(1));
            }
            return ids;
        });
    }
}
