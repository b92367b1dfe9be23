package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.Statement;
import com.datastax.oss.driver.api.core.metadata.Node;
import dev.muster.membership.risk.CurrentRisks;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * Runs the statements of one actor system on Cassandra. The first statement opens the driver session, which
 * {@link CassandraSessionManager} reopens or replaces as needed. Thread safe; nothing blocks.
 *
 * <p>A request survives the failure of one server: it moves to the next one within its timeout. See
 * {@link FailoverRetryPolicy} and {@link FrozenServerDetector}. If no server is connected, it waits for a
 * reconnection within the same timeout.
 */
final class CassandraSession implements Extension {
    private static final PerSystemExtensionId<CassandraSession> ID = new PerSystemExtensionId<>(CassandraSession::new);

    /** A connection carries 1,024 requests, and a slow one is sent twice. */
    private static final int MAX_REQUESTS = 384;

    private static final Duration RECONNECTION_POLL_INTERVAL = Duration.ofMillis(50);

    /** A write with less time would probably end with an unknown outcome. */
    private static final Duration MIN_ATTEMPT_TIMEOUT = Duration.ofMillis(250);

    private final CassandraSettings settings;
    private final Duration requestTimeout;
    private final NodeThreads threads;
    private final Executor executor;
    private final QuorumMonitor quorum;
    private final CassandraSessionManager sessions;
    private final RestoreDetector restores;
    private final CassandraEventTable events;
    private final PartitionStore partitions;
    private final WriteGrouper grouper;

    /** Null if requests do not wait for each other. */
    private final @Nullable RequestLimiter limiter;

    private CassandraSession(ExtendedActorSystem system) {
        this.settings = CassandraSettings.from(system.settings().config());
        this.executor = system.dispatcher();
        this.requestTimeout = DriverSettings.requestTimeout(settings.driver());
        this.threads = NodeThreads.of(system);
        this.events = new CassandraEventTable(this, settings, threads);
        this.partitions = new CassandraPartitionStore(this, events, threads, LostWriteRegistry.of(system));
        this.grouper = new WriteGrouper(this::execute);
        this.quorum = new QuorumMonitor(settings, events);
        this.restores = new RestoreDetector(settings.keyspace(), NodeThreads.of(system));
        this.sessions = new CassandraSessionManager(
                settings, executor, NodeThreads.of(system), quorum, restores, CurrentRisks.of(system));
        this.limiter = new RequestLimiter(MAX_REQUESTS, executor);
        StoreHealth.of(system).watch(this::fault);
        system.registerOnTermination(sessions::close);
    }

    private CassandraSession(CassandraSession shared) {
        this.settings = shared.settings;
        this.executor = shared.executor;
        this.requestTimeout = shared.requestTimeout;
        this.threads = shared.threads;
        this.events = shared.events;
        this.partitions = shared.partitions;
        this.grouper = shared.grouper;
        this.quorum = shared.quorum;
        this.restores = shared.restores;
        this.sessions = shared.sessions;
        this.limiter = null;
    }

    /** Returns the session of an actor system. */
    static CassandraSession of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns a view whose requests pass those that are waiting. */
    CassandraSession withPriority() {
        return new CassandraSession(this);
    }

    CassandraEventTable events() {
        return events;
    }

    PartitionStore partitions() {
        return partitions;
    }

    /** Completes unless the keyspace has been restored to an earlier state, so that nothing is recovered from that. */
    CompletableFuture<?> requireNotRestored() {
        return sessions.getOrOpen().thenCompose(restores::requireNotRestored);
    }

    CassandraSettings settings() {
        return settings;
    }

    /** Returns the executor for non-trivial work, which must not run on the driver's threads. */
    Executor executor() {
        return executor;
    }

    /** Returns the identity of the connected keyspace, opening the session if necessary. */
    CompletableFuture<StoreIdentity> storeIdentity() {
        return sessions.getOrOpen().thenApply(OpenSession::storeIdentity);
    }

    /** Returns whether a table of the keyspace is known not to exist. */
    CompletableFuture<Boolean> isTableMissing(String table) {
        return sessions.getOrOpen()
                .thenCompose(open -> CassandraSchema.isTableMissing(open.session(), settings.keyspace(), table));
    }

    /** Prepares a statement and binds values to it. Trailing variables without a value stay unset. */
    CompletableFuture<BoundStatement> bind(String cql, @Nullable Object... values) {
        return prepare(cql).thenApply(statement -> statement.bind(values));
    }

    /** Executes an idempotent statement, which the driver may retry. */
    CompletableFuture<AsyncResultSet> execute(Statement<?> statement) {
        return executeInProfile(statement.setIdempotent(true));
    }

    /** Binds and executes an idempotent statement. */
    CompletableFuture<AsyncResultSet> execute(String cql, @Nullable Object... values) {
        return bind(cql, values).thenCompose(this::execute);
    }

    /** Executes an idempotent statement for which many others are waiting, ahead of the queued requests. */
    CompletableFuture<AsyncResultSet> executeWithPriority(Statement<?> statement) {
        return withPriority().execute(statement);
    }

    /** Executes a small idempotent write, possibly in one request with others. Completes with true or fails. */
    CompletableFuture<Boolean> executeGrouped(BoundStatement write) {
        return executeGrouped(List.of(write));
    }

    private CompletableFuture<Boolean> executeGrouped(List<BoundStatement> ofOnePartition) {
        BoundStatement first = ofOnePartition.get(0);
        return sessions.getOrOpen().thenCompose(open -> {
            // Without known replicas, one unavailable range could fail the writes to all others.
            Set<Node> replicas = open.replicasOf(first);
            return replicas.isEmpty()
                    ? execute(WriteGrouper.combine(ofOnePartition)).thenApply(written -> true)
                    : grouper.write(Arrays.asList(replicas, first.getConsistencyLevel()), ofOnePartition);
        });
    }

    /** Inserts the rows of a write, and fails with {@link UnknownOutcomeException} if they may have been stored. */
    CompletableFuture<Boolean> executeProvisional(List<BoundStatement> rows, String persistenceId) {
        return recordWrite(executeGrouped(rows), () -> "a write to [" + persistenceId + "]");
    }

    /** Executes a query and fetches all its pages. */
    CompletableFuture<List<Row>> queryAllRows(String cql, Object... values) {
        return bind(cql, values).thenCompose(this::queryAllRows);
    }

    CompletableFuture<List<Row>> queryAllRows(BoundStatement query) {
        return execute(query).thenCompose(page -> collectPages(page, new ArrayList<>()));
    }

    private static CompletableFuture<List<Row>> collectPages(AsyncResultSet page, List<Row> collected) {
        page.currentPage().forEach(collected::add);
        return page.hasMorePages()
                ? page.fetchNextPage().toCompletableFuture().thenCompose(next -> collectPages(next, collected))
                : CompletableFuture.completedFuture(collected);
    }

    /** Executes a query that may return large payloads, using the profile with the longer timeout. */
    CompletableFuture<AsyncResultSet> executeLargeRead(Statement<?> query) {
        return executeInProfile(query.setIdempotent(true), DriverSettings.READS_PROFILE);
    }

    /** Reads a page of rows that may be large, and tries fewer of them if the page may have been too large. */
    CompletableFuture<AsyncResultSet> readPage(BoundStatement query, PageSize size) {
        return executeLargeRead(query.setPageSize(size.rows()))
                .exceptionallyCompose(
                        failure -> size.rows() > 1 && CassandraFailures.mayBeTooLarge(PluginFutures.unwrap(failure))
                                ? readPage(query, size.afterFailure())
                                : CompletableFuture.failedFuture(failure));
    }

    /**
     * Executes a query at serial consistency. It completes any interrupted conditional write and sees all earlier ones.
     */
    CompletableFuture<AsyncResultSet> executeSerialRead(Statement<?> query) {
        return sessions.getOrOpen()
                .thenCompose(open ->
                        executeInProfile(query.setConsistencyLevel(DriverSettings.serialConsistency(open.session()))
                                .setIdempotent(true)));
    }

    /**
     * Executes a conditional write (a lightweight transaction) whose condition must prevent it from being applied
     * twice. If the coordinator fails, the driver retries on another server. That retry is rejected if the first
     * attempt was applied, so a rejection proves that nothing was written only if no error in the result's execution
     * info satisfies {@link CassandraFailures#mayHaveBeenWritten}.
     *
     * @param description names the write in the {@link UnknownOutcomeException} with which the future fails if the
     *     write may have been applied
     */
    CompletableFuture<AsyncResultSet> executeConditional(Statement<?> write, String description) {
        return recordWrite(
                executeInProfile(write.setIdempotent(true), DriverSettings.CONDITIONAL_PROFILE), () -> description);
    }

    private <T> CompletableFuture<T> recordWrite(CompletableFuture<T> write, Supplier<String> description) {
        quorum.onWriteAttempt();
        return write.thenApply(result -> {
                    quorum.onWrite();
                    restores.onWrite();
                    return result;
                })
                .exceptionallyCompose(failure -> {
                    Throwable cause = PluginFutures.unwrap(failure);
                    return CompletableFuture.failedFuture(
                            CassandraFailures.isDefinitelyNotWritten(cause)
                                    ? cause
                                    : new UnknownOutcomeException(description.get(), cause));
                });
    }

    private CompletableFuture<AsyncResultSet> executeInProfile(Statement<?> statement) {
        return executeInProfile(statement, DriverSettings.PROFILE);
    }

    private CompletableFuture<AsyncResultSet> executeInProfile(Statement<?> statement, String profile) {
        long startNanos = System.nanoTime();
        return executeOnce(statement, profile)
                .exceptionallyCompose(failure -> retryWhileDisconnected(
                        failure,
                        startNanos,
                        profile,
                        left -> executeOnce(
                                profile.equals(DriverSettings.READS_PROFILE) ? statement : statement.setTimeout(left),
                                profile)));
    }

    /**
     * Repeats a request until the driver has reconnected or the request's time is up. A conditional write that may have been
     * applied is left to its caller, which has to know that in order to interpret a rejection.
     *
     * @param attempt receives the time that is left
     */
    private <T> CompletableFuture<T> retryWhileDisconnected(
            Throwable failure, long startNanos, String profile, Function<Duration, CompletableFuture<T>> attempt) {
        Throwable cause = PluginFutures.unwrap(failure);
        Duration left =
                requestTimeout.minusNanos(System.nanoTime() - startNanos).minus(RECONNECTION_POLL_INTERVAL);
        boolean isRepeatable =
                !profile.equals(DriverSettings.CONDITIONAL_PROFILE) || CassandraFailures.isDefinitelyNotWritten(cause);
        if (!CassandraFailures.isDisconnected(cause) || !isRepeatable || left.compareTo(MIN_ATTEMPT_TIMEOUT) < 0) {
            return CompletableFuture.failedFuture(failure);
        }
        return threads.completeOnTimeout(new CompletableFuture<>(), left, RECONNECTION_POLL_INTERVAL)
                .thenCompose(attempt)
                .exceptionallyCompose(next -> retryWhileDisconnected(next, startNanos, profile, attempt));
    }

    private CompletableFuture<AsyncResultSet> executeOnce(Statement<?> statement, String profile) {
        Supplier<CompletableFuture<AsyncResultSet>> request =
                () -> sessions.getOrOpen().thenCompose(open -> {
                    restores.requireNoKnownLoss();
                    return open.execute(statement, profile).whenComplete((rows, failure) -> {
                        if (failure != null) {
                            quorum.onFailure(PluginFutures.unwrap(failure));
                        }
                    });
                });
        return limiter == null ? request.get() : limiter.run(request);
    }

    /** Returns the prepared statement. Callers must not keep it, because it belongs to the current driver session. */
    CompletableFuture<PreparedStatement> prepare(String cql) {
        return sessions.getOrOpen().thenCompose(open -> {
            CompletableFuture<PreparedStatement> prepared = open.prepare(cql);
            return prepared.isDone() && !prepared.isCompletedExceptionally()
                    ? prepared
                    : prepared.exceptionallyCompose(failure -> retryWhileDisconnected(
                            failure, System.nanoTime(), DriverSettings.PROFILE, left -> open.prepare(cql)));
        });
    }

    private Optional<StoreFault> fault() {
        return restores.describeLoss()
                .map(description -> new StoreFault(StoreFault.Kind.DAMAGED, description))
                .or(() -> sessions.describeCurrentFault()
                        .map(description -> new StoreFault(StoreFault.Kind.UNAVAILABLE, description)))
                .or(() -> sessions.describeTableFault()
                        .map(description -> new StoreFault(StoreFault.Kind.DAMAGED, description)));
    }
}
