package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Statement;
import dev.muster.persistence.StoreFault;
import dev.muster.persistence.StoreHealth;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.plugin.PluginFutures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * Runs the statements of one actor system on Cassandra. The first statement opens the driver session, which
 * {@link CassandraSessionManager} reopens or replaces as needed. Thread safe; nothing blocks.
 *
 * <p>A request survives the failure of one server: it moves to the next one within its timeout. See
 * {@link FailoverRetryPolicy} and {@link FrozenServerDetector}.
 */
final class CassandraSession implements Extension {
    private static final Id ID = new Id();

    private final CassandraSettings settings;
    private final Executor executor;
    private final QuorumMonitor quorum;
    private final CassandraSessionManager sessions;

    private CassandraSession(ExtendedActorSystem system) {
        this.settings = CassandraSettings.from(system.settings().config());
        this.executor = system.dispatcher();
        this.quorum = new QuorumMonitor(settings);
        this.sessions = new CassandraSessionManager(settings, executor, quorum);
        StoreHealth.of(system).watch(this::fault);
        system.registerOnTermination(sessions::close);
    }

    /** The session of an actor system. */
    static CassandraSession of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    CassandraSettings settings() {
        return settings;
    }

    /** Where work beyond a few instructions runs, rather than in the driver's threads. */
    Executor executor() {
        return executor;
    }

    /** The tables this session works on. */
    CompletableFuture<StoreIdentity> storeIdentity() {
        return sessions.getOrOpen().thenApply(OpenSession::storeIdentity);
    }

    /** The statement with these values; those that are missing at the end stay unset. */
    CompletableFuture<BoundStatement> bind(String cql, @Nullable Object... values) {
        return prepare(cql).thenApply(statement -> statement.bind(values));
    }

    /** Runs a statement that does the same if it is repeated, which the driver then may. */
    CompletableFuture<AsyncResultSet> execute(Statement<?> statement) {
        return executeInProfile(statement.setIdempotent(true));
    }

    /** The same for a statement with these values. */
    CompletableFuture<AsyncResultSet> execute(String cql, @Nullable Object... values) {
        return bind(cql, values).thenCompose(this::execute);
    }

    /** Runs a query for what may be large, and so take longer than all others. */
    CompletableFuture<AsyncResultSet> executeLargeRead(Statement<?> query) {
        return executeInProfile(query.setIdempotent(true), DriverSettings.READS_PROFILE);
    }

    /** Runs a query that sees every conditional write before it, after completing those that were cut short. */
    CompletableFuture<AsyncResultSet> executeSerialRead(Statement<?> query) {
        return sessions.getOrOpen()
                .thenCompose(open ->
                        executeInProfile(query.setConsistencyLevel(DriverSettings.serialConsistency(open.session()))
                                .setIdempotent(true)));
    }

    /**
     * Runs a conditional write, which must be one that cannot be applied twice. If its coordinator fails, the driver
     * repeats it on another server. The repetition is refused if the first attempt was applied, so a refusal proves that
     * nothing was written only if no error in the result's execution info is {@link CassandraFailures#mayHaveBeenWritten}.
     *
     * @param description names the write in the {@link UnknownOutcomeException} with which the future fails if it may have been applied
     */
    CompletableFuture<AsyncResultSet> executeConditional(Statement<?> write, String description) {
        return executeInProfile(write.setIdempotent(true), DriverSettings.CONDITIONAL_PROFILE)
                .thenApply(result -> {
                    quorum.onConditionalWrite();
                    return result;
                })
                .exceptionallyCompose(failure -> {
                    Throwable cause = PluginFutures.unwrap(failure);
                    return CompletableFuture.failedFuture(
                            CassandraFailures.isDefinitelyNotWritten(cause)
                                    ? cause
                                    : new UnknownOutcomeException(description, cause));
                });
    }

    private CompletableFuture<AsyncResultSet> executeInProfile(Statement<?> statement) {
        return executeInProfile(statement, DriverSettings.PROFILE);
    }

    private CompletableFuture<AsyncResultSet> executeInProfile(Statement<?> statement, String profile) {
        return sessions.getOrOpen().thenCompose(open -> open.execute(statement, profile));
    }

    /** Returns the prepared statement. Callers must not keep it, because it belongs to the current driver session. */
    CompletableFuture<PreparedStatement> prepare(String cql) {
        return sessions.getOrOpen().thenCompose(open -> open.prepare(cql));
    }

    private Optional<StoreFault> fault() {
        return sessions.fault().map(description -> new StoreFault(StoreFault.Kind.UNAVAILABLE, description));
    }

    private static final class Id extends AbstractExtensionId<CassandraSession> {
        @Override
        public CassandraSession createExtension(ExtendedActorSystem system) {
            return new CassandraSession(system);
        }
    }
}
