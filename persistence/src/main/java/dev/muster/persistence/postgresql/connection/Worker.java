package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A thread that serves one queue, and borrows one of the {@link SharedConnections} for each attempt.
 *
 * <p>If the connection fails, the worker sends the same batch on another one until the requests expire, so a short outage
 * or a failover reaches no caller. It never cancels a statement, because canceling a commit that waits for a standby
 * would make it look successful. It abandons the connection instead.
 *
 * <p>If a statement is rolled back, the worker halves the batch until it has isolated the request with bad data or a
 * locked row. A locked table affects the whole batch, which goes back to the queue.
 */
final class Worker {
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration IDLE_WAIT = Duration.ofMinutes(1);
    private static final Duration LOCKED_TABLE_PAUSE = Duration.ofMillis(250);
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(25), Duration.ofMillis(500));

    private final NodeThreads threads;
    private final Database database;
    private final WorkerQueue queue;
    private final SharedConnections connections;
    private final SharedConnections.Use use;
    private final WriteCounter counter = new WriteCounter();
    private final Thread thread;

    private volatile SharedConnections.@Nullable Slot borrowed;
    private volatile List<? extends Request<?, ?>> currentBatch = List.of();
    private volatile @Nullable StoreFault fault;

    /** When the running statement was sent, or null if none is running. */
    private volatile @Nullable Long sentNanos;

    private int consecutiveFailures;

    /** A statement that had no effect, with the obstacle if it can be repeated. */
    private record Rollback(SQLException error, @Nullable Obstacle obstacle) {}

    Worker(Database database, NodeThreads threads, WorkerQueue queue, SharedConnections.Use use, String name) {
        this.database = database;
        this.queue = queue;
        this.connections = database.connections();
        this.use = use;
        this.threads = threads;
        this.thread = threads.newThread("muster-postgresql-" + name, this::serveUntilClosed);
    }

    Thread thread() {
        return thread;
    }

    WriteCounter counter() {
        return counter;
    }

    boolean servesViews() {
        return use == SharedConnections.Use.VIEWS;
    }

    /** Returns why this worker's attempts fail, if they do. */
    @Nullable
    StoreFault fault() {
        return fault;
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
        SharedConnections.Slot slot = borrowed;
        Session stuck = slot == null ? null : slot.session();
        if (sent != null && stuck != null && nowNanos - sent >= limit.toNanos()) {
            sentNanos = null;
            threads.newThread(thread.getName() + "-abort", () -> Connector.discard(stuck.connection()))
                    .start();
        }
    }

    private void serveUntilClosed() {
        List<Request<?, ?>> batch;
        while ((batch = queue.take(fault == null ? IDLE_WAIT : PROBE_INTERVAL)) != null) {
            if (!batch.isEmpty()) {
                serve(batch.get(0).operation(), batch);
            } else if (fault != null) {
                probe();
            }
        }
    }

    @SuppressWarnings({"unchecked", "CatchingUnchecked"}) // A batch has one operation, and the thread must survive.
    private <A, R> void serve(Operation<A, R> operation, List<Request<?, ?>> batch) {
        currentBatch = batch;
        try {
            executeInParts(operation, (List<Request<A, R>>) (List<?>) batch);
        } catch (InterruptedException | RuntimeException | Error unexpected) {
            discardConnection();
            batch.forEach(request -> request.abandon(unexpected));
        } finally {
            giveBackConnection();
            currentBatch = List.of();
        }
    }

    private <A, R> void executeInParts(Operation<A, R> operation, List<Request<A, R>> batch)
            throws InterruptedException {
        Deque<List<Request<A, R>>> parts = new ArrayDeque<>(List.of(batch));
        List<Request<A, R>> deferred = new ArrayList<>();
        List<Request<A, R>> blocked = new ArrayList<>();
        while (!parts.isEmpty()) {
            List<Request<A, R>> part = deferFollowers(parts.pop(), deferred);
            Rollback rollback = execute(operation, part, deferred);
            giveBackConnection();
            if (rollback == null) {
                continue;
            }
            Obstacle obstacle = rollback.obstacle();
            if (obstacle != null && obstacle.kind() == Obstacle.Kind.LOCKED_TABLE) {
                blocked.addAll(part);
                parts.forEach(blocked::addAll);
                parts.clear();
                blocked.forEach(request -> request.setObstacle(obstacle));
            } else if (part.size() > 1 && SqlErrors.categoryOf(rollback.error()) != SqlErrors.Category.SERVER) {
                parts.push(part.subList(part.size() / 2, part.size()));
                parts.push(part.subList(0, part.size() / 2));
            } else if (obstacle != null) {
                part.forEach(request -> request.setObstacle(obstacle));
                deferred.addAll(part);
            } else {
                for (Request<A, R> request : part) {
                    database.health().onRejected(request, rollback.error());
                    request.abandon(database.toException(rollback.error()));
                }
            }
        }
        retryLater(deferred, blocked);
    }

    /** Moves the requests that must not overtake a deferred one to {@code deferred}, and returns the others. */
    private static <A, R> List<Request<A, R>> deferFollowers(List<Request<A, R>> part, List<Request<A, R>> deferred) {
        if (deferred.isEmpty()) {
            return part;
        }
        Set<Object> keys = new HashSet<>();
        deferred.stream().map(Request::orderKey).filter(Objects::nonNull).forEach(keys::add);
        List<Request<A, R>> others = new ArrayList<>();
        part.forEach(request -> (keys.contains(request.orderKey()) ? deferred : others).add(request));
        return others;
    }

    /**
     * Sends requests until the server has responded or they have failed, and adds those that remain undecided to
     * {@code deferred}. Returns null unless the statement was rolled back.
     */
    private <A, R> @Nullable Rollback execute(
            Operation<A, R> operation, List<Request<A, R>> batch, List<Request<A, R>> deferred)
            throws InterruptedException {
        BooleanSupplier isWanted = () -> !batch.stream().allMatch(Request::isAbandoned);
        while (isWanted.getAsBoolean()) {
            List<Request<A, R>> sent = List.of();
            try {
                Session open = borrowConnection(isWanted);
                if (open == null) {
                    return null;
                }
                sent = batch.stream().filter(Request::tryStartAttempt).toList();
                Rollback rollback = sent.isEmpty() ? null : send(open, operation, sent, deferred);
                if (rollback == null || !connections.awaitsConfirmation(open, rollback.error())) {
                    return rollback;
                }
                giveBackConnection();
                backOff();
            } catch (SQLException error) {
                sent.forEach(request -> request.endAttempt(true));
                database.countUnknownOutcomes(sent.stream()
                        .filter(request -> request.mayHaveBeenApplied() && request.describeWrite() != null)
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
                    return null;
                }
                backOff();
            }
        }
        return null;
    }

    private <A, R> @Nullable Rollback send(
            Session open, Operation<A, R> operation, List<Request<A, R>> sent, List<Request<A, R>> deferred)
            throws SQLException {
        sentNanos = System.nanoTime();
        try {
            operation.execute(open, sent);
        } catch (SQLException error) {
            if (!SqlErrors.wasRolledBack(error)) {
                throw error;
            }
            sent.forEach(request -> request.endAttempt(false));
            if (SqlErrors.stateOf(error).equals(SqlErrors.WRITES_MISSING)) {
                throw SqlErrors.unconfirmedLoss(error);
            }
            boolean isContention = SqlErrors.categoryOf(error) == SqlErrors.Category.CONTENTION;
            return new Rollback(error, isContention ? Obstacle.find(open, error) : null);
        } finally {
            sentNanos = null;
        }
        giveBackConnection(); // Before the callers' callbacks run.
        onSuccess();
        database.health().onSucceeded(sent.get(0));
        for (Request<A, R> request : sent) {
            if (!request.completeIfDecided()) {
                request.setObstacle(Obstacle.LOCKED_ROW);
                deferred.add(request);
            }
        }
        return null;
    }

    private void retryLater(List<? extends Request<?, ?>> deferred, List<? extends Request<?, ?>> blocked) {
        if (deferred.isEmpty() && blocked.isEmpty()) {
            return;
        }
        if (database.isClosed()) {
            IllegalStateException closed = new IllegalStateException(database.closedMessage());
            deferred.forEach(request -> request.abandon(closed));
            blocked.forEach(request -> request.abandon(closed));
            return;
        }
        // The blocked requests are the later ones, so the deferred ones have to return to the lane after them.
        List<Request<?, ?>> leaders = queue.hold(deferred);
        if (!blocked.isEmpty()) {
            Object lane = blocked.get(0).lane();
            queue.pause(lane);
            queue.putBack(blocked);
            Runnable resume = () -> queue.resume(lane);
            database.schedule(LOCKED_TABLE_PAUSE, resume, resume);
        }
        for (Request<?, ?> leader : leaders) {
            Runnable release = () -> queue.release(leader);
            database.schedule(leader.nextDeferral(), release, release);
        }
    }

    private void backOff() throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(BACKOFF.jitteredNanos(
                consecutiveFailures, ThreadLocalRandom.current().nextDouble()));
    }

    /** Tries a write, so that a fault clears even if it has stopped all traffic to this node. */
    @SuppressWarnings("CatchingUnchecked") // The connection may be user code, and the thread must survive.
    private void probe() {
        try {
            Session open = borrowConnection(() -> !database.isClosed());
            if (open != null) {
                sentNanos = System.nanoTime();
                open.write("SELECT muster.count_write(?, ?)", List.of(), row -> {});
                giveBackConnection();
                onSuccess();
            }
        } catch (SQLException error) {
            discardConnection();
            onFailure(
                    SqlErrors.stateOf(error).equals(SqlErrors.WRITES_MISSING)
                            ? SqlErrors.unconfirmedLoss(error)
                            : error,
                    true);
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
        if (isFault) {
            fault = SqlErrors.toFault(database.settings(), error);
            database.onFaultChanged();
        }
    }

    private @Nullable Session borrowConnection(BooleanSupplier isWanted) throws SQLException {
        SharedConnections.Slot slot = connections.borrow(use, isWanted);
        borrowed = slot;
        return slot == null ? null : Objects.requireNonNull(slot.session()).countedBy(counter);
    }

    private void giveBackConnection() {
        endBorrowing(connections::giveBack);
    }

    private void discardConnection() {
        counter.abandonRow();
        endBorrowing(connections::discard);
    }

    private void endBorrowing(Consumer<SharedConnections.Slot> ending) {
        SharedConnections.Slot slot = borrowed;
        sentNanos = null;
        borrowed = null;
        if (slot != null) {
            ending.accept(slot);
        }
    }
}
