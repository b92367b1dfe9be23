package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.RevisionConflictException;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.plugin.HeldEpochs;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.plugin.SerializedValue;
import dev.muster.persistence.plugin.StateStorePlugin;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.jspecify.annotations.Nullable;

/**
 * The durable state plugin, on the table of states: the present state of each persistence id, and the fence that guards it. A deleted
 * state leaves its row behind, so that its revision goes on and a stale writer cannot bring it back. Thread safe.
 */
public final class CassandraStateStore extends StateStorePlugin {
    private static final String READ = "SELECT owner_epoch, revision, serializer_id, serializer_manifest, payload"
            + " FROM ${keyspace}.state WHERE persistence_id = ?";
    private static final String IF_VERSION_MATCHES = " WHERE persistence_id = ? IF owner_epoch = ? AND revision = ?";
    private static final String ACQUIRE_FENCE =
            "UPDATE ${keyspace}.state SET owner_epoch = ?, revision = ?" + IF_VERSION_MATCHES;
    private static final String WRITE = "UPDATE ${keyspace}.state SET owner_epoch = ?, revision = ?, timestamp = ?,"
            + " serializer_id = ?, serializer_manifest = ?, payload = ?" + IF_VERSION_MATCHES;

    /** How often a write is asked for again. */
    private static final int MAX_RETRIES = 2;

    private final CassandraSession session;
    private final JournalMetrics metrics;
    private final HeldEpochs heldEpochs = new HeldEpochs();

    /** Uses the session of the actor system. For Pekko, which calls it by reflection. */
    public CassandraStateStore(ExtendedActorSystem system) {
        super(system);
        this.session = CassandraSession.of(system);
        this.metrics = JournalMetrics.of(system);
    }

    /** What guards a state: who may write the next one, and which that is. */
    record Version(long epoch, long revision) {
        /** There is no row. */
        static final Version NONE = new Version(0, 0);

        private List<@Nullable Object> toBindValues() {
            return equals(NONE) ? Arrays.asList(null, null) : Arrays.asList(epoch, revision);
        }
    }

    /**
     * Reads a state and takes its fence: whoever wrote it before is refused from here on. Ends when no other writer was faster; each
     * round lost was won by another one.
     */
    @Override
    protected CompletableFuture<GetObjectResult<Object>> acquireFenceAndRead(String persistenceId) {
        return session.bind(READ, persistenceId)
                .thenCompose(session::executeLargeRead)
                .thenCompose(rows -> {
                    Row row = rows.one();
                    Version before = row == null ? Version.NONE : parseVersion(row);
                    Version acquired = new Version(before.epoch() + 1, before.revision());
                    return compareAndSet(ACQUIRE_FENCE, persistenceId, before, acquired.toBindValues())
                            .thenCompose(result -> {
                                if (!result.wasApplied()) {
                                    return acquireFenceAndRead(persistenceId);
                                }
                                heldEpochs.recordAcquired(persistenceId, acquired.epoch());
                                heldEpochs.confirmRevision(persistenceId, acquired.revision());
                                SerializedValue state = row == null
                                        ? SerializedValue.ABSENT
                                        : SerializedColumns.read(row, "serializer_id");
                                return CompletableFuture.supplyAsync(
                                        () -> toGetObjectResult(state, acquired.revision()), session.executor());
                            });
                });
    }

    @Override
    protected CompletableFuture<?> delete(String persistenceId) {
        return session.execute(READ, persistenceId).thenCompose(rows -> {
            Row row = rows.one();
            long last = row == null ? 0 : parseVersion(row).revision();
            return write(persistenceId, last + 1, SerializedValue.ABSENT);
        });
    }

    @Override
    protected CompletableFuture<Boolean> write(String persistenceId, long revision, SerializedValue state) {
        return write(persistenceId, new Version(heldEpochs.epochOf(persistenceId), revision), state, MAX_RETRIES)
                .thenApply(written -> {
                    heldEpochs.confirmRevision(persistenceId, revision);
                    return written;
                });
    }

    /**
     * If the store does not say what became of a write, the same is asked for again: it compares the revision, so it cannot be made twice,
     * and its refusal shows whether it was made before.
     */
    private CompletableFuture<Boolean> write(
            String persistenceId, Version after, SerializedValue state, int retriesLeft) {
        List<@Nullable Object> values = new ArrayList<>(after.toBindValues());
        values.add(System.currentTimeMillis());
        SerializedColumns.appendTo(values, state);
        long confirmed = heldEpochs.confirmedRevision(persistenceId);
        return compareAndSet(WRITE, persistenceId, new Version(after.epoch(), after.revision() - 1), values)
                .thenCompose(result -> interpretWriteResult(persistenceId, after, confirmed, result, retriesLeft))
                .exceptionallyCompose(failure -> {
                    if (retriesLeft == 0
                            || !(PluginFutures.unwrap(failure) instanceof UnknownOutcomeException unknownOutcome)) {
                        return failedFuture(failure);
                    }
                    metrics.countUnclear();
                    return write(persistenceId, after, state, retriesLeft - 1)
                            .exceptionallyCompose(retryFailure -> failedFuture(
                                    CassandraFailures.chooseFailureAfterRetry(unknownOutcome, retryFailure)));
                });
    }

    private static CompletableFuture<Boolean> interpretWriteResult(
            String persistenceId, Version attempted, long confirmedRevision, AsyncResultSet result, int retriesLeft) {
        if (result.wasApplied()) {
            return completedFuture(true);
        }
        Version stored = parseVersion(result);
        if (stored.revision() < confirmedRevision) {
            return failedFuture(
                    LostWritesException.ofRevisions(persistenceId, stored.revision() + 1, confirmedRevision));
        }
        boolean isRetry = retriesLeft < MAX_RETRIES
                || result.getExecutionInfo().getErrors().stream()
                        .anyMatch(error -> CassandraFailures.mayHaveBeenWritten(error.getValue()));
        if (isRetry && stored.equals(attempted)) {
            return completedFuture(true);
        }
        if (isRetry && stored.revision() >= attempted.revision()) {
            // Whoever took the fence since may have read this state and gone on, or written one of its own.
            return failedFuture(new UnknownOutcomeException(
                    "a state of [" + persistenceId + "]", toRejection(persistenceId, attempted, stored)));
        }
        return failedFuture(toRejection(persistenceId, attempted, stored));
    }

    private CompletableFuture<AsyncResultSet> compareAndSet(
            String cql, String persistenceId, Version before, List<@Nullable Object> after) {
        List<@Nullable Object> values = new ArrayList<>(after);
        values.add(persistenceId);
        values.addAll(before.toBindValues());
        return session.bind(cql, values.toArray())
                .thenCompose(write -> session.executeConditional(write, "a state of [" + persistenceId + "]"));
    }

    private static RuntimeException toRejection(String persistenceId, Version attempted, Version stored) {
        return stored.epoch() == attempted.epoch()
                ? new RevisionConflictException(persistenceId, attempted.revision(), stored.revision())
                : new FencedException(persistenceId, attempted.epoch(), stored.epoch());
    }

    /** What guards the state now, as a conditional write that was refused says it. */
    private static Version parseVersion(AsyncResultSet rejectedWrite) {
        Row row = rejectedWrite.one();
        return row == null || !row.getColumnDefinitions().contains("owner_epoch") ? Version.NONE : parseVersion(row);
    }

    private static Version parseVersion(Row row) {
        return new Version(row.getLong("owner_epoch"), row.getLong("revision"));
    }
}
