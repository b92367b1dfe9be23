package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.StoreFault;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A thread with one connection, which it opens on demand and gives up when it has been idle for a minute.
 *
 * <p>If the connection fails, the worker sends the same batch on a new one until the requests expire, so a short outage
 * or a failover reaches no caller. It never cancels a statement, because canceling a commit that waits for a standby
 * would make it look successful. It abandons the connection instead.
 */
final class Worker {
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration MAX_IDLE = Duration.ofMinutes(1);
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(25), Duration.ofMillis(500));

    private final NodeThreads threads;
    private final Database database;
    private final RequestQueue queue;
    private final WriteCounter counter = new WriteCounter();
    private final Thread thread;

    private volatile @Nullable Session session;
    private volatile List<? extends Request<?, ?>> currentBatch = List.of();
    private volatile @Nullable StoreFault fault;

    /** When the running statement was sent, or null if none is running. */
    private volatile @Nullable Long sentNanos;

    /** When the running attempt to connect began, or null if there is none. */
    private volatile @Nullable Long connectingSinceNanos;

    private long timeoutsBeforeSession;
    private long lastUsedNanos;
    private int consecutiveFailures;

    Worker(Database database, NodeThreads threads, RequestQueue queue, String name) {
        this.database = database;
        this.queue = queue;
        this.threads = threads;
        this.thread = threads.newThread("muster-postgresql-" + name, this::serveUntilClosed);
    }

    Thread thread() {
        return thread;
    }

    WriteCounter counter() {
        return counter;
    }

    @Nullable
    StoreFault fault() {
        Long since = connectingSinceNanos;
        StoreFault last = fault;
        // Nothing limits how long a DataSource blocks.
        return last == null
                        && since != null
                        && System.nanoTime() - since
                                > database.settings().timeout().toNanos()
                ? connectionTimeout(database.settings())
                : last;
    }

    private static StoreFault connectionTimeout(PostgresqlSettings settings) {
        String remedy = settings.dataSource() == null
                ? ""
                : "; check that the server is up and that the pool has seven connections for this node alone";
        return new StoreFault(
                StoreFault.Kind.UNAVAILABLE,
                "Cannot use " + settings.describe() + ": timed out waiting for a connection" + remedy);
    }

    List<? extends Request<?, ?>> currentBatch() {
        return currentBatch;
    }

    /**
     * Ends a statement that has run for too long. The socket's timeout covers only reads, but a write to a server that
     * has vanished blocks too.
     */
    void abortIfStuck(long nowNanos, Duration limit) {
        Long sent = sentNanos;
        Session stuck = session;
        if (sent != null && stuck != null && nowNanos - sent >= limit.toNanos()) {
            sentNanos = null;
            threads.newThread(thread.getName() + "-abort", () -> Connector.discard(stuck.connection()))
                    .start();
        }
    }

    private void serveUntilClosed() {
        try {
            List<Request<?, ?>> batch;
            while ((batch = queue.take(fault == null ? MAX_IDLE : PROBE_INTERVAL)) != null) {
                if (!batch.isEmpty()) {
                    serve(batch.get(0).operation(), batch);
                } else if (fault != null) {
                    probe();
                } else if (System.nanoTime() - lastUsedNanos >= MAX_IDLE.toNanos()) {
                    releaseConnection();
                }
            }
        } finally {
            releaseConnection();
        }
    }

    @SuppressWarnings({"unchecked", "CatchingUnchecked"}) // A batch has one operation, and the thread must survive.
    private <A, R> void serve(Operation<A, R> operation, List<Request<?, ?>> batch) {
        currentBatch = batch;
        try {
            execute(operation, (List<Request<A, R>>) (List<?>) batch);
        } catch (InterruptedException | RuntimeException | Error unexpected) {
            discardConnection();
            batch.forEach(request -> request.abandon(unexpected));
        } finally {
            currentBatch = List.of();
            lastUsedNanos = System.nanoTime();
        }
    }

    private <A, R> void execute(Operation<A, R> operation, List<Request<A, R>> batch) throws InterruptedException {
        while (!batch.stream().allMatch(Request::isAbandoned)) {
            List<Request<A, R>> sent = List.of();
            try {
                Session open = getOrOpenSession();
                sent = batch.stream().filter(Request::tryStartAttempt).toList();
                if (!sent.isEmpty()) {
                    sentNanos = System.nanoTime();
                    operation.execute(open, sent);
                    sentNanos = null;
                    onSuccess();
                    sent.stream()
                            .filter(request -> !request.completeIfDecided())
                            .forEach(this::defer);
                }
                return;
            } catch (SQLException error) {
                sentNanos = null;
                if (!sent.isEmpty() && SqlErrors.wasRolledBack(error)) {
                    onRolledBack(operation, sent, error);
                    return;
                }
                sent.forEach(request -> request.endAttempt(true));
                database.countUnknownOutcomes(sent.stream()
                        .filter(request -> operation.describeWrite(request.argument()) != null)
                        .count());
                discardConnection();
                // One failure is no fault yet, because idle connections are closed by servers and firewalls.
                onFailure(
                        error,
                        consecutiveFailures > 0
                                || !SqlErrors.isTransient(error)
                                || error.getCause() instanceof SocketTimeoutException);
                if (!SqlErrors.isTransient(error) || database.isClosed()) {
                    batch.forEach(request -> request.abandon(database.toException(error)));
                    return;
                }
                TimeUnit.NANOSECONDS.sleep(BACKOFF.jitteredNanos(
                        consecutiveFailures, ThreadLocalRandom.current().nextDouble()));
            }
        }
    }

    private <A, R> void onRolledBack(Operation<A, R> operation, List<Request<A, R>> batch, SQLException error)
            throws InterruptedException {
        batch.forEach(request -> request.endAttempt(false));
        SqlErrors.Category category = SqlErrors.categoryOf(error);
        if (category != SqlErrors.Category.SERVER && batch.size() > 1) {
            // Halving isolates the request that has bad data or waits for a lock.
            execute(operation, batch.subList(0, batch.size() / 2));
            execute(operation, batch.subList(batch.size() / 2, batch.size()));
        } else if (category == SqlErrors.Category.CONTENTION) {
            batch.forEach(this::defer);
        } else {
            if (category == SqlErrors.Category.SERVER) {
                onFailure(error, true);
            }
            batch.forEach(request -> request.abandon(database.toException(error)));
        }
    }

    private void defer(Request<?, ?> request) {
        if (request.isExpired(System.nanoTime())) {
            request.abandon(new IllegalStateException("Timed out after "
                    + database.settings().timeout().toSeconds() + " s, because another transaction in "
                    + database.settings().describe() + " holds a lock. Look for it in pg_stat_activity."));
        } else {
            database.schedule(
                    request.nextDeferral(),
                    () -> queue.add(request),
                    () -> request.abandon(new IllegalStateException(database.closedMessage())));
        }
    }

    /** Tries a write, so that a fault clears even if it has stopped all traffic to this node. */
    @SuppressWarnings("CatchingUnchecked") // The connection may be user code, and the thread must survive.
    private void probe() {
        try {
            getOrOpenSession().write("SELECT muster.count_write(?, ?)", List.of(), row -> {});
            onSuccess();
        } catch (SQLException error) {
            discardConnection();
            onFailure(error, true);
        } catch (RuntimeException | Error unexpected) {
            discardConnection();
        }
    }

    private void onSuccess() {
        consecutiveFailures = 0;
        if (fault != null) {
            fault = null;
            database.onFaultChanged();
        }
    }

    private void onFailure(SQLException error, boolean isFault) {
        consecutiveFailures++;
        if (error.getCause() instanceof SocketTimeoutException) {
            database.onTimeout();
        }
        if (SqlErrors.stateOf(error).equals(SqlErrors.WRITES_LOST)) {
            database.onWritesLost();
        } else if (isFault) {
            fault = SqlErrors.toFault(database.settings(), error);
            database.onFaultChanged();
        }
    }

    private Session getOrOpenSession() throws SQLException {
        // If the server has frozen, each idle connection would otherwise cost its next request a whole timeout.
        if (session != null && timeoutsBeforeSession != database.timeouts()) {
            discardConnection();
        }
        Session open = session;
        if (open == null) {
            connectingSinceNanos = System.nanoTime();
            try {
                open = database.openSession(counter);
            } finally {
                connectingSinceNanos = null;
            }
            timeoutsBeforeSession = database.timeouts();
            session = open;
        }
        return open;
    }

    private void discardConnection() {
        Session broken = session;
        session = null;
        sentNanos = null;
        counter.abandonRow();
        if (broken != null) {
            Connector.discard(broken.connection());
        }
    }

    private void releaseConnection() {
        Session idle = session;
        if (idle != null) {
            try {
                idle.connection().close();
                session = null;
            } catch (SQLException | RuntimeException broken) {
                discardConnection();
            }
        }
    }
}
