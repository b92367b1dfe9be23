package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * All connections of a node, which its {@link Worker}s borrow for one attempt at a time. Thread safe.
 *
 * <p>The rules count the connections that are open, so a low limit and a full server are the same case:
 *
 * <ul>
 *   <li>Control work goes first, and the other work leaves one connection free for it, unless there is only one.
 *   <li>The other workers are served in the order in which they asked, so a flood in one queue cannot starve another.
 *   <li>Views, whose queries may take seconds, get at most half of the remaining connections, and never the only one.
 * </ul>
 *
 * <p>Connections are opened on separate threads, so a worker takes whichever is ready first. A failure to connect
 * reaches the workers only if the node has no connection at all.
 *
 * <p>A full server may not give back a connection that the node has closed. Two therefore stay open while the node is
 * idle, and when one fails, the others are checked instead of replaced.
 *
 * <p>A connection is renewed at {@link #MAX_AGE}, and all are after an error that their login may have caused. They are
 * renewed one by one, and the successor is opened first if there is room, so a node that can no longer log in keeps
 * working.
 */
final class SharedConnections {
    private static final Logger LOG = OneLineLogger.of(SharedConnections.class);
    static final Duration MAX_AGE = Duration.ofMinutes(30);

    /** How long the result of a renewal applies to further errors. */
    private static final Duration CONFIRMATION_LIFETIME = Duration.ofSeconds(10);

    private static final Duration MAX_IDLE = Duration.ofMinutes(1);
    private static final Duration CONNECT_INTERVAL = Duration.ofSeconds(1);
    private static final Duration WAIT_INTERVAL = Duration.ofMillis(250);
    private static final int MIN_KEPT = 2;

    /** One for each worker that does not serve views. */
    private static final int MAX_WITHOUT_VIEWS = 7;

    /** The kind of work for which a connection is borrowed. */
    enum Use {
        CONTROL,
        ENTITIES,
        VIEWS
    }

    /** The place of one connection. The outer lock guards its fields, except that the thread that has the slot sets its session. */
    static final class Slot {
        private volatile @Nullable Session session;
        private @Nullable Use borrowedFor;

        /** The thread that is opening, checking or closing the connection. */
        private @Nullable Thread maintainer;

        private boolean needsCheck;

        /** Whether a lock has kept the last check from finishing. */
        private boolean isCheckBlocked;

        private Renewal renewal = Renewal.NONE;
        private long openedNanos;

        /** When the slot was last returned, or when its maintainer started. */
        private long sinceNanos;

        @Nullable
        Session session() {
            return session;
        }

        private boolean isOpen() {
            return session != null && maintainer == null;
        }

        private boolean isIdle() {
            return isOpen() && borrowedFor == null;
        }

        private boolean needsRenewal() {
            return renewal != Renewal.NONE && isOpen();
        }

        @SuppressWarnings("ReferenceEquality") // A pool's proxy need not implement equals.
        private boolean holds(Session other) {
            Session own = session;
            return own != null && own.connection() == other.connection();
        }

        private boolean isOccupied() {
            return session != null || maintainer != null;
        }

        private boolean isConnecting() {
            return session == null && maintainer != null;
        }

        private boolean isOlderThan(Duration age) {
            return System.nanoTime() - sinceNanos >= age.toNanos();
        }
    }

    /** Why a connection is to be replaced. */
    private enum Renewal {
        NONE,
        /** It is closed normally, which lets a pool apply its own lifetime. */
        AGED,
        /** It is aborted, so that a pool does not hand it out again. */
        SUSPECT
    }

    private record Waiter(Use use, CompletableFuture<Slot> grant) {}

    private final Database database;
    private final PostgresqlSettings settings;
    private final NodeThreads threads;
    private final List<Slot> slots;

    @GuardedBy("this")
    private final Deque<Waiter> waiters = new ArrayDeque<>();

    /** Why the last attempt to add a connection to the open ones failed, or null if an attempt has succeeded since. */
    @GuardedBy("this")
    private @Nullable String refusal;

    @GuardedBy("this")
    private long refusedNanos = System.nanoTime() - CONNECT_INTERVAL.toNanos();

    /** When the last refused attempt began. One that began before a suspicion may have used the former login. */
    @GuardedBy("this")
    private long refusedAttemptNanos = System.nanoTime() - CONNECT_INTERVAL.toNanos();

    @GuardedBy("this")
    private long suspectedNanos = System.nanoTime() - CONFIRMATION_LIFETIME.toNanos();

    /** Whether a connection has been opened that can take the place of one that is to be renewed. */
    @GuardedBy("this")
    private boolean hasSuccessor;

    /** Whether the last refusal may be for lack of room in the server or the pool. */
    @GuardedBy("this")
    private boolean isRefusalTransient;

    /** A command that only reads or changes the cluster record needs no second connection. */
    @GuardedBy("this")
    private boolean hasServedEntities;

    @GuardedBy("this")
    private boolean hasServedViews;

    @GuardedBy("this")
    private boolean isClosed;

    SharedConnections(Database database, PostgresqlSettings settings, NodeThreads threads) {
        this.database = database;
        this.settings = settings;
        this.threads = threads;
        this.slots = Stream.generate(Slot::new).limit(settings.connections()).toList();
    }

    /**
     * Waits for a connection, which the caller passes to {@link #giveBack} or {@link #discard}.
     *
     * @return null if the connection is no longer wanted
     * @throws SQLException if the node has no connection and has failed to open one
     */
    @Nullable
    Slot borrow(Use use, BooleanSupplier isWanted) throws SQLException {
        Waiter waiter = new Waiter(use, new CompletableFuture<>());
        synchronized (this) {
            if (use == Use.CONTROL) {
                waiters.addFirst(waiter);
            } else {
                waiters.addLast(waiter);
                hasServedEntities = true;
                hasServedViews |= use == Use.VIEWS;
            }
            dispatch();
        }
        while (true) {
            try {
                return waiter.grant().get(WAIT_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            } catch (ExecutionException failed) {
                throw (SQLException) Objects.requireNonNull(failed.getCause());
            } catch (InterruptedException | TimeoutException stillWaiting) {
                // A callback may have set the interrupt flag, so only the condition ends the wait.
                if (!isWanted.getAsBoolean() && withdraw(waiter)) {
                    return null;
                }
            }
        }
    }

    synchronized void giveBack(Slot slot) {
        if (slot.borrowedFor == Use.VIEWS) {
            // Other work waits for one slow query at most, and not for one of each view worker.
            List<Waiter> views =
                    waiters.stream().filter(waiter -> waiter.use() == Use.VIEWS).toList();
            waiters.removeAll(views);
            waiters.addAll(views);
        }
        slot.borrowedFor = null;
        slot.sinceNanos = System.nanoTime();
        dispatch();
    }

    /**
     * Abandons a connection that has failed. The cause may affect the others too: each would cost a request a whole
     * timeout if the server has frozen, and none may be used if it has lost writes.
     */
    void discard(Slot slot) {
        synchronized (this) {
            slots.forEach(other -> other.needsCheck = true);
        }
        try {
            abort(slot);
        } finally {
            giveBack(slot);
        }
    }

    /**
     * Returns whether a rejected statement should be repeated, because its connection is about to be renewed. The error
     * counts if it occurs on a new connection, or if none can be opened in time.
     */
    synchronized boolean awaitsConfirmation(Session session, SQLException error) {
        if (isClosed || SqlErrors.categoryOf(error) != SqlErrors.Category.SERVER) {
            return false;
        }
        long nowNanos = System.nanoTime();
        if (nowNanos - suspectedNanos >= CONFIRMATION_LIFETIME.toNanos()) {
            suspectedNanos = nowNanos;
            hasSuccessor = false;
            slots.forEach(slot -> slot.renewal = Renewal.SUSPECT);
        }
        return refusedAttemptNanos - suspectedNanos < 0
                && nowNanos - suspectedNanos
                        < Math.min(settings.timeout().toNanos(), CONFIRMATION_LIFETIME.toNanos()) / 2
                && count(slot -> slot.renewal == Renewal.SUSPECT && slot.holds(session)) > 0;
    }

    /** Closes or checks idle connections, and repeats attempts to connect. Must be called regularly. */
    synchronized void tick(long nowNanos) {
        for (int i = slots.size() - 1; i >= 0; i--) {
            Slot slot = slots.get(i);
            if (slot.isOpen() && slot.renewal == Renewal.NONE && nowNanos - slot.openedNanos >= MAX_AGE.toNanos()) {
                slot.renewal = Renewal.AGED;
            }
            if (slot.isIdle() && slot.isOlderThan(MAX_IDLE)) {
                if (count(Slot::isOpen) > MIN_KEPT) {
                    maintain(slot, () -> close(slot));
                } else {
                    slot.needsCheck = true; // This also keeps a firewall from dropping it.
                }
            }
        }
        dispatch();
    }

    /** Closes each connection as soon as it is free, and ends the waits for a data source. */
    synchronized void close() {
        isClosed = true;
        slots.stream().map(slot -> slot.maintainer).filter(Objects::nonNull).forEach(Thread::interrupt);
        dispatch();
    }

    /** Waits until the connections that were free at {@link #close} are closed, so that their pool can be closed next. */
    synchronized void awaitClosed(long deadlineNanos) throws InterruptedException {
        while (count(slot -> slot.maintainer != null) > 0 && deadlineNanos - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
        }
    }

    /** Returns a fault if the node has no connection and an attempt hangs. Nothing limits how long a DataSource blocks. */
    synchronized Optional<StoreFault> fault() {
        return hasConnection()
                ? Optional.empty()
                : describeHangingAttempt().map(reason -> new StoreFault(StoreFault.Kind.UNAVAILABLE, reason));
    }

    /** Returns why the node has fewer connections than it currently needs, if it does. */
    synchronized Optional<String> describeShortage() {
        boolean isRecent = System.nanoTime() - refusedNanos < settings.timeout().toNanos();
        return Optional.ofNullable(isRecent ? refusal : null).or(this::describeHangingAttempt);
    }

    private Optional<String> describeHangingAttempt() {
        if (count(slot -> slot.isConnecting() && slot.isOlderThan(settings.timeout())) == 0) {
            return Optional.empty();
        }
        String remedy = settings.dataSource() == null
                ? ""
                : "; check that the server is up and that the pool has " + settings.connections()
                        + " connections for this node alone";
        return Optional.of("Cannot use " + settings.describe() + ": timed out waiting for a connection" + remedy);
    }

    private synchronized boolean withdraw(Waiter waiter) {
        return waiters.remove(waiter);
    }

    @GuardedBy("this")
    private void dispatch() {
        if (isClosed) {
            failWaiters(new SQLException(database.closedMessage()));
            slots.stream().filter(Slot::isIdle).forEach(slot -> maintain(slot, () -> close(slot)));
            return;
        }
        for (Slot slot : slots) {
            if (slot.needsRenewal() && slot.isIdle() && mayRetire(slot)) {
                hasSuccessor = false;
                maintain(slot, slot.renewal == Renewal.SUSPECT ? () -> abort(slot) : () -> close(slot));
            } else if (slot.needsCheck && slot.isIdle()) {
                maintain(slot, () -> check(slot));
            }
        }
        for (Iterator<Waiter> waiting = waiters.iterator(); waiting.hasNext(); ) {
            Waiter waiter = waiting.next();
            Slot slot = mayBorrow(waiter.use()) ? findIdle(waiter.use()) : null;
            if (slot != null) {
                waiting.remove();
                slot.borrowedFor = waiter.use();
                waiter.grant().complete(slot);
            }
        }
        for (Slot slot : slots) {
            if (!slot.isOccupied() && slot.borrowedFor == null && shouldConnect()) {
                maintain(slot, () -> connect(slot));
            }
        }
    }

    /** Without room for a successor, an old connection has to go first. */
    @GuardedBy("this")
    private boolean mayRetire(Slot slot) {
        int open = count(Slot::isOpen);
        if (hasSuccessor || open == slots.size()) {
            return open > 1;
        }
        boolean isFull = (refusal != null && isRefusalTransient)
                || describeHangingAttempt().isPresent();
        return isFull && slot.renewal == Renewal.SUSPECT && open > MIN_KEPT;
    }

    private boolean mayBorrow(Use use) {
        int shared = count(Slot::isOpen) - 1;
        boolean isWithinShare = countBorrowed(Use.ENTITIES) + countBorrowed(Use.VIEWS) < Math.max(1, shared);
        return switch (use) {
            case CONTROL -> true;
            case ENTITIES -> isWithinShare;
            case VIEWS -> isWithinShare && shared > 0 && countBorrowed(Use.VIEWS) < Math.max(1, shared / 2);
        };
    }

    /** Control work prefers the first connection and other work the next ones, so that the last ones fall idle. */
    private @Nullable Slot findIdle(Use use) {
        Slot first = null;
        for (Slot slot : slots) {
            if (first == null && slot.isOpen() && use != Use.CONTROL) {
                first = slot;
            } else if (slot.isIdle()) {
                return slot;
            }
        }
        return first != null && first.isIdle() ? first : null;
    }

    @GuardedBy("this")
    private boolean shouldConnect() {
        // Connections that are being opened or checked count too, because the node keeps all that turn out to work.
        int occupied = count(Slot::isOccupied);
        boolean needsSuccessor = !hasSuccessor && count(Slot::needsRenewal) > 0 && occupied == count(Slot::isOpen);
        if (occupied >= MAX_WITHOUT_VIEWS && !hasServedViews && !needsSuccessor) {
            return false;
        }
        int connecting = count(Slot::isConnecting);
        if (!hasConnection()) {
            // The workers back off between failures. A further attempt starts only if the earlier ones are slow.
            return connecting < waiters.size()
                    && count(slot -> slot.isConnecting() && !slot.isOlderThan(CONNECT_INTERVAL)) == 0;
        }
        if (System.nanoTime() - refusedNanos < CONNECT_INTERVAL.toNanos() || (refusal != null && connecting > 0)) {
            return false;
        }
        int views = countWorkers(Use.VIEWS);
        int needed = Math.max(1 + countWorkers(Use.ENTITIES) + views, views > 1 ? 1 + 2 * views : 0);
        return needsSuccessor
                || count(Slot::isOpen) + connecting < needed
                || (hasServedEntities && occupied < MIN_KEPT);
    }

    /** Runs a step that may block on a thread of its own, which has the slot to itself. */
    private void maintain(Slot slot, Runnable step) {
        Thread thread = threads.newThread("muster-postgresql-connector", () -> {
            try {
                step.run();
            } finally {
                onMaintained(slot);
            }
        });
        thread.start();
        slot.maintainer = thread;
        slot.needsCheck = false;
        slot.sinceNanos = System.nanoTime();
    }

    private synchronized void onMaintained(Slot slot) {
        slot.maintainer = null;
        dispatch();
        notifyAll();
    }

    @SuppressWarnings("CatchingUnchecked") // The connection may be user code, and the workers must get a result.
    private void connect(Slot slot) {
        try {
            onConnected(slot, database.openSession());
        } catch (SQLException failed) {
            onConnectFailed(slot, failed);
        } catch (RuntimeException | Error unexpected) {
            onConnectFailed(slot, new SQLException("opening a connection failed with " + unexpected, unexpected));
        }
    }

    private synchronized void onConnected(Slot slot, Session session) {
        slot.session = session;
        slot.openedNanos = System.nanoTime();
        // An attempt that began before the last suspicion may have used the former login.
        boolean isSuspect = slot.sinceNanos - suspectedNanos < 0;
        slot.renewal = isSuspect ? Renewal.SUSPECT : Renewal.NONE;
        slot.isCheckBlocked = false;
        if (!isSuspect) {
            hasSuccessor = count(Slot::needsRenewal) > 0;
        }
        if (refusal != null) {
            refusal = null;
            LOG.info("{} accepts further connections again", settings.describe());
        }
    }

    private synchronized void onConnectFailed(Slot slot, SQLException failure) {
        if (!hasConnection()) {
            failWaiters(failure);
            return;
        }
        String reason = SqlErrors.describe(settings, failure);
        int open = count(Slot::isOpen);
        // If all others are being checked, this may be an outage, which the workers report.
        if (refusal == null && open > 0 && !isClosed) {
            LOG.warn(
                    "Failed to open a further connection, so the node shares the {} that it has and retries. {}",
                    open,
                    reason);
        }
        refusal = refusal != null || open > 0 ? reason : null;
        isRefusalTransient = SqlErrors.isTransient(failure);
        refusedNanos = System.nanoTime();
        refusedAttemptNanos = slot.sinceNanos;
    }

    @SuppressWarnings("CatchingUnchecked") // The connection may be user code.
    private void check(Slot slot) {
        try {
            database.checkAgain(Objects.requireNonNull(slot.session));
            onChecked(slot, false);
        } catch (SQLException failed) {
            if (SqlErrors.categoryOf(failed) == SqlErrors.Category.CONTENTION && SqlErrors.wasRolledBack(failed)) {
                LockSupport.parkNanos(WAIT_INTERVAL.toNanos());
                onChecked(slot, true);
            } else {
                abort(slot);
            }
        } catch (RuntimeException | Error unusable) {
            abort(slot);
        }
    }

    /** A blocked check proves nothing, so the connection is neither closed nor used until another check has ended. */
    private synchronized void onChecked(Slot slot, boolean isBlocked) {
        slot.isCheckBlocked = isBlocked;
        slot.needsCheck |= isBlocked;
    }

    private static void close(Slot slot) {
        try {
            Objects.requireNonNull(slot.session).connection().close();
            slot.session = null;
        } catch (SQLException | RuntimeException broken) {
            abort(slot);
        }
    }

    private static void abort(Slot slot) {
        Session broken = slot.session;
        slot.session = null;
        if (broken != null) {
            Connector.discard(broken.connection());
        }
    }

    @GuardedBy("this")
    private void failWaiters(SQLException failure) {
        waiters.forEach(waiter -> waiter.grant().completeExceptionally(failure));
        waiters.clear();
    }

    private boolean hasConnection() {
        return count(slot -> slot.session != null && !slot.isCheckBlocked) > 0;
    }

    /** Counts the workers that have a connection or wait for one. */
    @GuardedBy("this")
    private int countWorkers(Use use) {
        int workers = countBorrowed(use);
        for (Waiter waiter : waiters) {
            workers += waiter.use() == use ? 1 : 0;
        }
        return workers;
    }

    private int countBorrowed(Use use) {
        return count(slot -> slot.borrowedFor == use);
    }

    private int count(Predicate<Slot> condition) {
        int matches = 0;
        for (Slot slot : slots) {
            matches += condition.test(slot) ? 1 : 0;
        }
        return matches;
    }
}
