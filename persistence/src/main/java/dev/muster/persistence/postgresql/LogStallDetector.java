package dev.muster.persistence.postgresql;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Notices that committed events get no positions in the event log. Thread safe.
 *
 * <p>The log makes progress if a poll leaves no backlog, or if its last position rises while polls succeed. Only the
 * second test costs a query, which a healthy log rarely needs. The detector counts its checks instead of measuring
 * time, so that a pause of this process does not look like a stall.
 *
 * <p>The fault is of the kind {@code LOCKED}, which moves no shards, because all nodes share one log.
 */
final class LogStallDetector {
    private static final Logger LOG = OneLineLogger.of(LogStallDetector.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** An idle node polls about as often as it checks, so one check without a poll means nothing. */
    private static final int CHECKS_UNTIL_SUSPECTED = 2;

    private static final long UNKNOWN = -1;

    /** The start of a transaction is hidden if it belongs to another role. */
    private static final String FIND_LOCK_HOLDERS = """
            SELECT DISTINCT l.pid::text FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid
            WHERE l.relation IN (to_regclass('muster.log'), to_regclass('muster.log_cursor'),
                    to_regclass('muster.log_progress'), to_regclass('muster.pending'))
                AND l.granted AND l.mode <> 'AccessShareLock' AND a.datname = current_database()
                AND coalesce(a.xact_start < now() - interval '2 seconds', a.usename <> session_user)
            ORDER BY 1 LIMIT 10""";

    private final Database database;
    private final long checksUntilStalled;

    @GuardedBy("this")
    private long lastProgressNanos = System.nanoTime();

    @GuardedBy("this")
    private long checksWithoutProgress;

    @GuardedBy("this")
    private long checksWithoutOtherFault;

    @GuardedBy("this")
    private long lastPosition = UNKNOWN;

    @GuardedBy("this")
    private @Nullable Throwable pollFailure;

    @GuardedBy("this")
    private boolean hasBacklog;

    @GuardedBy("this")
    private boolean isQuerying;

    @GuardedBy("this")
    private @Nullable StoreFault fault;

    LogStallDetector(Database database) {
        this.database = database;
        // A frozen node's locks end by themselves, and must not make every other node unready first.
        long timeoutSeconds = database.settings().timeout().toSeconds();
        this.checksUntilStalled = Math.max(5, timeoutSeconds + Math.min(timeoutSeconds, 5) + CHECKS_UNTIL_SUSPECTED);
    }

    void start() {
        database.schedule(CHECK_INTERVAL, this::check, () -> {});
    }

    synchronized void onPolled(boolean leftBacklog) {
        pollFailure = null;
        hasBacklog = leftBacklog;
        if (!leftBacklog) {
            onProgress(UNKNOWN);
        }
    }

    synchronized void onPollFailed(Throwable failure) {
        pollFailure = failure;
        hasBacklog = false;
    }

    /** Returns for how long the log has been stalled, or zero if it is not. */
    synchronized Duration stalledFor() {
        return checksWithoutProgress < checksUntilStalled
                ? Duration.ZERO
                : Duration.ofNanos(System.nanoTime() - lastProgressNanos);
    }

    /** Returns the stall, unless a fault of the connections has explained it. */
    synchronized Optional<StoreFault> fault() {
        return Optional.ofNullable(fault);
    }

    private void check() {
        start();
        boolean hasOtherFault = database.fault().isPresent();
        boolean readsPosition;
        synchronized (this) {
            checksWithoutProgress++;
            checksWithoutOtherFault = hasOtherFault ? 0 : checksWithoutOtherFault + 1;
            if (checksWithoutProgress < CHECKS_UNTIL_SUSPECTED || isQuerying || database.isClosed()) {
                return;
            }
            isQuerying = true;
            readsPosition = hasBacklog;
        }
        CompletableFuture<?> unused = (readsPosition ? readLastPosition() : CompletableFuture.completedFuture(UNKNOWN))
                .thenAccept(this::onPositionRead)
                .thenCompose(read -> isReportDue() ? findLockHolders() : CompletableFuture.completedFuture(List.of()))
                .thenAccept(this::finishCheck);
    }

    private CompletableFuture<Long> readLastPosition() {
        return database.control()
                .run(session -> session.list(
                                "SELECT muster.log_position_before(?)", List.of(Long.MAX_VALUE), row -> row.getLong(1))
                        .get(0))
                .exceptionally(failure -> UNKNOWN);
    }

    private CompletableFuture<List<String>> findLockHolders() {
        return database.control()
                .run(session -> session.list(FIND_LOCK_HOLDERS, List.of(), row -> row.getString(1)))
                .exceptionally(failure -> List.of());
    }

    private synchronized void onPositionRead(long position) {
        if (lastPosition == UNKNOWN) {
            lastPosition = position;
        } else if (position > lastPosition) {
            onProgress(position);
        }
    }

    private synchronized boolean isReportDue() {
        return fault == null && Math.min(checksWithoutProgress, checksWithoutOtherFault) >= checksUntilStalled;
    }

    private synchronized void finishCheck(List<String> lockHolders) {
        isQuerying = false;
        if (isReportDue() && !database.isClosed()) {
            fault = new StoreFault(StoreFault.Kind.LOCKED, describeStall(lockHolders));
            LOG.warn("{}", fault.sentence());
        }
    }

    @GuardedBy("this")
    private void onProgress(long position) {
        lastPosition = position;
        lastProgressNanos = System.nanoTime();
        checksWithoutProgress = 0;
        if (fault != null) {
            fault = null;
            LOG.info("The event log in {} advances again", database.settings().describe());
        }
    }

    @GuardedBy("this")
    private String describeStall(List<String> lockHolders) {
        String stalled =
                "The event log in " + database.settings().describe() + " is stalled, so consumers get no new events. ";
        if (!lockHolders.isEmpty()) {
            return stalled + "Its tables are locked by the server processes " + lockHolders
                    + ". Look them up in pg_stat_activity, and end the transaction or call pg_terminate_backend.";
        }
        String remedy = PostgresqlSchema.qualify(
                "Look in pg_locks and pg_stat_activity for a transaction that locks muster.pending or one of the"
                        + " muster.log tables, and end it.",
                database.settings().schema());
        return pollFailure == null
                ? stalled + remedy
                : stalled + remedy + " The last attempt failed with: " + pollFailure.getMessage();
    }
}
