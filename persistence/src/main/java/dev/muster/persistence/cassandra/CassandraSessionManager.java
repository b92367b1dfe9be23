package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.risk.CurrentRisks;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps a working driver session open, from its first use until {@link #close}. Thread safe; nothing blocks.
 *
 * <p>A node that is not ready gets no requests, so recovery cannot rely on traffic. A background loop opens the session
 * if that failed, checks the quorum, and tries a new session during a long outage. The driver uses its contact points
 * only once, so an old session never finds servers that have all moved to new addresses. The old session stays in use
 * until a new one has read the same store's identity at quorum.
 *
 * <p>A session is also replaced at its maximum age, and when it has lost its permissions, because an authentication
 * provider may have moved on to another role.
 */
final class CassandraSessionManager {
    private static final Logger LOG = OneLineLogger.of(CassandraSessionManager.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(3);

    /** How long an outage must last before a new session is tried. */
    private static final Duration RECONNECT_BACKOFF = Duration.ofSeconds(10);

    private static final Duration RISK_CHECK_INTERVAL = Duration.ofMinutes(1);

    private static final Duration MAX_AGE = Duration.ofMinutes(30);

    /** How long a replaced session that still works may finish its paged reads, and the delay after a failed renewal. */
    private static final Duration RENEWAL_GRACE_PERIOD = Duration.ofMinutes(5);

    private final NodeThreads threads;
    private final CassandraSettings settings;
    private final Executor executor;
    private final QuorumMonitor quorum;
    private final RestoreDetector restores;
    private final CurrentRisks risks;
    private final CassandraLogins logins = new CassandraLogins();

    /**
     * The current driver session, which may still be opening; null before the first use. Guarded by this, as is
     * {@link #isClosed}.
     */
    @GuardedBy("this")
    private @Nullable CompletableFuture<OpenSession> current;

    @GuardedBy("this")
    private boolean isClosed;

    /** Why the last attempt to open a session failed, until one succeeds or the old session works again. */
    private volatile @Nullable String openingFault;

    private volatile long renewAtNanos = System.nanoTime() + MAX_AGE.toNanos();

    private volatile long checkRisksAtNanos = System.nanoTime() + RISK_CHECK_INTERVAL.toNanos();

    /** The option of a table that deletes or hides stored data, if the last check has found one. */
    private volatile @Nullable String tableFault;

    /** Whether a new session has been tried during the current outage. */
    private volatile boolean isOutageConfirmed;

    /** Completing it closes the session that the last renewal has replaced. */
    @GuardedBy("this")
    private CompletableFuture<Boolean> retirement = completedFuture(true);

    CassandraSessionManager(
            CassandraSettings settings,
            Executor executor,
            NodeThreads threads,
            QuorumMonitor quorum,
            RestoreDetector restores,
            CurrentRisks risks) {
        this.risks = risks;
        this.restores = restores;
        this.threads = threads;
        this.settings = settings;
        this.executor = executor;
        this.quorum = quorum;
    }

    /** Returns the current session, and opens one if there is none. */
    synchronized CompletableFuture<OpenSession> getOrOpen() {
        if (isClosed) {
            return failedFuture(new IllegalStateException(
                    "The Cassandra session is closed, because its actor system has terminated."));
        }
        CompletableFuture<OpenSession> session = current;
        if (session == null) {
            scheduleHealthCheck();
        }
        if (session == null || session.isCompletedExceptionally()) {
            session = DriverSessions.open(threads, settings, logins)
                    .whenComplete((open, failure) -> recordOpenResult(failure))
                    .thenApply(this::warnAboutRisks);
            current = session;
        }
        return session;
    }

    /** Returns a description of the current fault, or empty if the store is usable. */
    Optional<String> describeCurrentFault() {
        CompletableFuture<OpenSession> session;
        synchronized (this) {
            session = current;
        }
        String opening = openingFault;
        if (opening != null || session == null || !session.isDone() || session.isCompletedExceptionally()) {
            return Optional.ofNullable(opening);
        }
        return session.join().isAnyServerUp()
                ? quorum.describeCurrentOutage().filter(outage -> isOutageConfirmed || !quorum.isRefused())
                : Optional.of(
                        "No Cassandra server responds at " + DriverSettings.contactPoints(settings.driver()) + ".");
    }

    Optional<String> describeTableFault() {
        return Optional.ofNullable(tableFault);
    }

    void close() {
        CompletableFuture<OpenSession> last;
        synchronized (this) {
            isClosed = true;
            last = current;
            retirement.complete(true);
        }
        if (last != null) {
            CompletableFuture<?> unused = last.thenCompose(OpenSession::forceCloseIgnoringFailure);
        }
    }

    private void recordOpenResult(@Nullable Throwable failure) {
        openingFault = failure == null
                ? null
                : String.valueOf(PluginFutures.unwrap(failure).getMessage());
    }

    /**
     * Warns in the background about the keyspace's availability, and about the risks that are not accepted. A node has
     * refused those before it gets here, but a command that repairs a cluster must be able to open an unsafe store.
     */
    private OpenSession warnAboutRisks(OpenSession open) {
        CompletableFuture<?> unused = KeyspaceReplication.read(open.session(), settings.keyspace())
                .thenAccept(found -> found.ifPresent(replication -> replication
                        .findWarnings(settings, KeyspaceReplication.countServersByDatacenter(open.session()))
                        .forEach(warning -> LOG.warn("{}", warning))));
        CompletableFuture<?> unusedCheck = checkRisks(open);
        return open;
    }

    /** Repeats the checks that write nothing, because tables are altered and servers join or return. */
    CompletableFuture<?> checkRisks(OpenSession open) {
        checkRisksAtNanos = System.nanoTime() + RISK_CHECK_INTERVAL.toNanos();
        return CompletableFuture.allOf(
                CassandraRisks.findInReplication(open.session(), settings)
                        .thenAccept(found -> risks.report("Cassandra's replication", found)),
                CassandraRisks.findInServers(open.session(), settings)
                        .thenAccept(found -> risks.report("Cassandra's servers", found)),
                CassandraRisks.findInTables(open.session(), settings.keyspace())
                        .thenAccept(found -> tableFault = risks.report("Cassandra's tables", found).stream()
                                .filter(CassandraRisks::isDamaging)
                                .map(risk -> "The store is unsafe: " + risk.description() + ".")
                                .findFirst()
                                .orElse(null)));
    }

    private void scheduleHealthCheck() {
        Duration delay = describeCurrentFault().isPresent() ? Backoff.MAX_STORE_DELAY : CHECK_INTERVAL;
        CompletableFuture<?> unused = threads.completeOnTimeout(new CompletableFuture<>(), true, delay)
                .thenCompose(due -> isClosed() ? completedFuture(true) : runPeriodicHealthCheck())
                .whenComplete((checked, failure) -> {
                    if (!isClosed()) {
                        scheduleHealthCheck();
                    }
                });
    }

    private CompletableFuture<Boolean> runPeriodicHealthCheck() {
        return completedFuture(true)
                .thenComposeAsync(start -> getOrOpen(), executor)
                .thenCompose(session -> quorum.checkAndGetOutageDuration(session)
                        .thenCombine(restores.check(session), (outage, checked) -> outage)
                        .thenComposeAsync(outage -> reconnectIfOutagePersists(session, outage), executor));
    }

    private CompletableFuture<Boolean> reconnectIfOutagePersists(OpenSession session, Duration outage) {
        if (quorum.describeCurrentOutage().isEmpty()) {
            openingFault = null;
            isOutageConfirmed = false;
            if (System.nanoTime() - checkRisksAtNanos >= 0) {
                CompletableFuture<?> unused = checkRisks(session);
            }
            return renewIfOld(session, System.nanoTime());
        }
        boolean needsConfirmation = quorum.isRefused() && !isOutageConfirmed;
        if (outage.compareTo(RECONNECT_BACKOFF) < 0 && !needsConfirmation) {
            return completedFuture(true);
        }
        return reconnectOrFail(session).whenComplete((replaced, failure) -> {
            isOutageConfirmed = quorum.describeCurrentOutage().isPresent();
            recordOpenResult(failure);
        });
    }

    /** A failure is no fault, because the old session still works. */
    CompletableFuture<Boolean> renewIfOld(OpenSession oldSession, long nowNanos) {
        if (nowNanos - renewAtNanos < 0) {
            return completedFuture(true);
        }
        renewAtNanos = nowNanos + RENEWAL_GRACE_PERIOD.toNanos();
        return openSuccessor(oldSession)
                .thenApply(newSession -> replace(oldSession, newSession, RENEWAL_GRACE_PERIOD))
                .exceptionally(failure -> {
                    LOG.warn(
                            "Failed to renew the Cassandra session, so the old one stays in use: {}",
                            PluginFutures.unwrap(failure).getMessage());
                    return false;
                });
    }

    /**
     * Opens a replacement session. It never creates tables, because they would be empty while the active entities still
     * have state.
     */
    private CompletableFuture<OpenSession> openSuccessor(OpenSession oldSession) {
        return DriverSessions.open(threads, settings.withRequiredSchema(), logins)
                .thenCompose(newSession -> {
                    if (!newSession
                            .storeIdentity()
                            .identity()
                            .equals(oldSession.storeIdentity().identity())) {
                        CompletableFuture<?> unused = newSession.forceCloseIgnoringFailure();
                        return failedFuture(new IllegalStateException("The keyspace [" + settings.keyspace() + "] at "
                                + DriverSettings.contactPoints(settings.driver())
                                + " is not the store that this node started with (identity "
                                + newSession.storeIdentity().identity() + " instead of "
                                + oldSession.storeIdentity().identity()
                                + "). Correct the addresses, or restart all nodes to use it."));
                    }
                    return completedFuture(newSession);
                });
    }

    private CompletableFuture<Boolean> reconnectOrFail(OpenSession oldSession) {
        // If the outage has ended by itself, replacing the old session would abort its requests needlessly.
        return openSuccessor(oldSession)
                .thenCompose(newSession -> reachesQuorum(oldSession)
                        .thenCompose(hasRecovered -> hasRecovered ? completedFuture(false) : reachesQuorum(newSession))
                        .thenApply(isCure -> {
                            if (!isCure) {
                                CompletableFuture<?> unused = newSession.forceCloseIgnoringFailure();
                                return false;
                            }
                            LOG.info(
                                    "Reconnected to Cassandra through {}",
                                    DriverSettings.contactPoints(settings.driver()));
                            return replace(oldSession, newSession, Duration.ZERO);
                        }));
    }

    private CompletableFuture<Boolean> reachesQuorum(OpenSession session) {
        return quorum.checkAndGetOutageDuration(session)
                .thenApply(outage -> quorum.describeCurrentOutage().isEmpty());
    }

    private synchronized boolean replace(OpenSession oldSession, OpenSession newSession, Duration gracePeriod) {
        if (isClosed) {
            CompletableFuture<?> unused = newSession.forceCloseIgnoringFailure();
            return false;
        }
        current = completedFuture(newSession);
        renewAtNanos = System.nanoTime() + MAX_AGE.toNanos();
        retirement.complete(true);
        retirement = threads.completeOnTimeout(new CompletableFuture<>(), true, gracePeriod);
        CompletableFuture<?> unused = retirement.thenCompose(due -> oldSession.forceCloseIgnoringFailure());
        return true;
    }

    private synchronized boolean isClosed() {
        return isClosed;
    }
}
