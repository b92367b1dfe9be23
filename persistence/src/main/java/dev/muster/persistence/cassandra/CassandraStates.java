package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.membership.store.StateFence;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.RevisionConflictException;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The durable states in Cassandra. One row per persistence id holds the current state, its revision and the fence
 * epoch.
 */
final class CassandraStates implements States {
    /**
     * Selects all columns, because a read repairs only those on a replica that is behind. That replica could otherwise
     * return a new revision with an old payload.
     */
    private static final String READ =
            "SELECT owner_epoch, revision, timestamp, serializer_id, serializer_manifest, payload"
                    + " FROM ${keyspace}.state WHERE persistence_id = ?";

    private static final String IF_VERSION_MATCHES = " WHERE persistence_id = ? IF owner_epoch = ? AND revision = ?";
    private static final String ACQUIRE_FENCE =
            "UPDATE ${keyspace}.state SET owner_epoch = ?, revision = ?" + IF_VERSION_MATCHES;
    private static final String WRITE = "UPDATE ${keyspace}.state SET owner_epoch = ?, revision = ?, timestamp = ?,"
            + " serializer_id = ?, serializer_manifest = ?, payload = ?" + IF_VERSION_MATCHES;

    /** The maximum number of retries of a write whose outcome is unknown. */
    private static final int MAX_RETRIES = 2;

    private final CassandraSession session;
    private final JournalMetrics metrics;
    private final StateIndex index;

    CassandraStates(CassandraSession session, JournalMetrics metrics, StateIndex index) {
        this.index = index;
        this.session = session;
        this.metrics = metrics;
    }

    record StateRow(Version version, long storedMillis, SerializedValue state) {}

    /** The fence epoch and revision that a conditional write compares. */
    record Version(long epoch, long revision) {
        /** The version of an id that has no row. */
        static final Version NONE = new Version(0, 0);

        private List<@Nullable Object> toBindValues() {
            return equals(NONE) ? Arrays.asList(null, null) : Arrays.asList(epoch, revision);
        }
    }

    /**
     * Reads a state and acquires its fence, which locks out all earlier writers. Retries after losing a race; every
     * lost round means that another writer made progress.
     */
    @Override
    public CompletableFuture<FencedState> acquireFence(String persistenceId) {
        return read(persistenceId)
                .thenCombine(session.requireNotRestored(), (row, intact) -> row)
                .thenCompose(row -> revokeFence(persistenceId, row.version()).thenCompose(isAcquired -> {
                    if (!isAcquired) {
                        return acquireFence(persistenceId);
                    }
                    Version before = row.version();
                    StateFence fence = new StateFence(before.epoch() + 1, 0, before.revision());
                    // The last write has no entry if an earlier release made it, or if its type was not followed yet.
                    return index.addIfFollowed(persistenceId, before.revision())
                            .thenApply(isAdded -> new FencedState(fence, row.state()));
                }));
    }

    /** Raises the epoch, unless the row has changed since it was observed. Returns whether that was applied. */
    CompletableFuture<Boolean> revokeFence(String persistenceId, Version observed) {
        Version raised = new Version(observed.epoch() + 1, observed.revision());
        return compareAndSet(ACQUIRE_FENCE, persistenceId, observed, raised.toBindValues())
                .thenApply(AsyncResultSet::wasApplied);
    }

    CompletableFuture<StateRow> read(String persistenceId) {
        return read(session, persistenceId);
    }

    /** Reads a state without its fence. A replica shows a conditional write only once that can no longer be lost. */
    static CompletableFuture<StateRow> read(CassandraSession session, String persistenceId) {
        return session.bind(READ, persistenceId)
                .thenCompose(session::executeLargeRead)
                .thenApply(CassandraStates::parseRow);
    }

    /** Like {@link #read}, after completing any interrupted write. */
    CompletableFuture<StateRow> readSerially(String persistenceId) {
        return session.bind(READ, persistenceId)
                .thenCompose(session::executeSerialRead)
                .thenApply(CassandraStates::parseRow);
    }

    private static StateRow parseRow(AsyncResultSet rows) {
        Row row = rows.one();
        return row == null
                ? new StateRow(Version.NONE, 0, SerializedValue.ABSENT)
                : new StateRow(
                        parseVersion(row), row.getLong("timestamp"), SerializedColumns.read(row, "serializer_id"));
    }

    @Override
    public CompletableFuture<Long> readRevision(String persistenceId) {
        return read(persistenceId).thenApply(row -> row.version().revision());
    }

    @Override
    public CompletableFuture<?> write(String persistenceId, StateFence held, long revision, SerializedValue state) {
        Version after = new Version(held.epoch(), revision);
        return index.announceAndWrite(
                persistenceId,
                held.epoch(),
                revision,
                () -> writeWithRetriesOrFail(persistenceId, after, held.revision(), state, MAX_RETRIES));
    }

    /**
     * Writes a state, and retries if the outcome is unknown. The revision check prevents the write from being applied
     * twice, and a rejected retry shows whether the first attempt was applied. Completes with true or fails.
     */
    private CompletableFuture<Boolean> writeWithRetriesOrFail(
            String persistenceId, Version after, long confirmed, SerializedValue state, int retriesLeft) {
        List<@Nullable Object> values = new ArrayList<>(after.toBindValues());
        values.add(System.currentTimeMillis());
        SerializedColumns.appendTo(values, state);

        return compareAndSet(WRITE, persistenceId, new Version(after.epoch(), after.revision() - 1), values)
                .thenCompose(result -> failUnlessWriteApplied(persistenceId, after, confirmed, result, retriesLeft))
                .exceptionallyCompose(failure -> {
                    if (retriesLeft == 0
                            || !(PluginFutures.unwrap(failure) instanceof UnknownOutcomeException unknownOutcome)) {
                        return failedFuture(failure);
                    }
                    metrics.countUnclear();
                    return writeWithRetriesOrFail(persistenceId, after, confirmed, state, retriesLeft - 1)
                            .exceptionallyCompose(retryFailure -> failedFuture(
                                    CassandraFailures.chooseFailureAfterRetry(unknownOutcome, retryFailure)));
                });
    }

    private static CompletableFuture<Boolean> failUnlessWriteApplied(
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
            // Another node has taken over the entity, and it is unknown whether the first attempt was applied: that
            // node may have read this state and continued from it, or may have written its own state under the same
            // revision.
            return failedFuture(new UnknownOutcomeException(
                    "a state of [" + persistenceId + "]", toRejectionException(persistenceId, attempted, stored)));
        }
        return failedFuture(toRejectionException(persistenceId, attempted, stored));
    }

    private CompletableFuture<AsyncResultSet> compareAndSet(
            String cql, String persistenceId, Version before, List<@Nullable Object> after) {
        List<@Nullable Object> values = new ArrayList<>(after);
        values.add(persistenceId);
        values.addAll(before.toBindValues());
        return session.bind(cql, values.toArray())
                .thenCompose(write -> session.executeConditional(write, "a state of [" + persistenceId + "]"));
    }

    private static RuntimeException toRejectionException(String persistenceId, Version attempted, Version stored) {
        return stored.epoch() == attempted.epoch()
                ? new RevisionConflictException(persistenceId, attempted.revision(), stored.revision())
                : new FencedException(persistenceId, attempted.epoch(), stored.epoch());
    }

    /** Returns the stored version that a rejected conditional write reports. */
    private static Version parseVersion(AsyncResultSet rejectedWrite) {
        Row row = rejectedWrite.one();
        return row == null || !row.getColumnDefinitions().contains("owner_epoch") ? Version.NONE : parseVersion(row);
    }

    private static Version parseVersion(Row row) {
        return new Version(row.getLong("owner_epoch"), row.getLong("revision"));
    }
}
