package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.risk.Risk;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.postgresql.connection.SharedConnections.Use;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A node's access to PostgreSQL. Each kind of work has a queue with threads of its own, so that a flood of one kind
 * cannot starve another, and the threads take turns on the {@link SharedConnections}. The threads of views start when
 * they are first needed. Thread safe.
 *
 * <p>Every new connection must lead to the same store and find all writes that this node has seen acknowledged; see
 * {@link WriteCounter}. Once writes are known to be lost, every request fails, because the node's entities and its view
 * of the cluster are ahead of the store.
 */
public final class Database implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Database.class);
    private static final Duration EXPIRY_INTERVAL = Duration.ofMillis(250);
    /**
     * A dead connection must not keep this node from answering a challenge of the cluster record, whatever the timeout.
     */
    private static final Duration MAX_CONTROL_WAIT = Duration.ofSeconds(9);

    private final PostgresqlSettings settings;
    private final Runnable onUnknownOutcome;
    private final SharedConnections connections;
    private final Logins logins = new Logins();
    private final List<WorkerQueue> queues = new ArrayList<>();
    private final List<Worker> workers = new ArrayList<>();
    private final WorkerQueue writes;
    private final WorkerQueue fences;
    private final WorkerQueue reads;
    private final WorkerQueue cleanup;
    private final WorkerQueue control;
    private final Worker controlWorker;
    private final WorkerQueue viewWrites;
    private final WorkerQueue viewQueries;
    private final AtomicBoolean hasStartedViewWorkers = new AtomicBoolean();
    private final AtomicReference<@Nullable StoreFault> loss = new AtomicReference<>();
    private final CompletableFuture<StoreFault> writesLost = new CompletableFuture<>();
    private final AtomicReference<PostgresqlSchema.@Nullable StoreRow> storeRow = new AtomicReference<>();

    private final SchemaUpgrader upgrader = new SchemaUpgrader(this);
    private final WriteHealth health = new WriteHealth(this);
    private final NodeThreads threads;

    /** Runs the scheduled tasks one at a time. */
    private final ExecutorService timer;

    private volatile boolean isClosed;
    private volatile Consumer<List<Risk>> riskListener = risks -> {};

    @GuardedBy("this")
    private boolean isFaultLogged;

    private Database(PostgresqlSettings settings, NodeThreads threads, Runnable onUnknownOutcome) {
        this.settings = settings;
        this.threads = threads;
        this.timer = threads.newElasticPool(threads.named("muster-postgresql-timer"), 1);
        this.onUnknownOutcome = onUnknownOutcome;
        this.connections = new SharedConnections(this, settings, threads);
        this.writes = addGroup("writer", Use.ENTITIES, 2);
        this.fences = addGroup("recovery", Use.ENTITIES, 1);
        this.reads = addGroup("reader", Use.ENTITIES, 2);
        this.cleanup = addGroup("cleanup", Use.ENTITIES, 1);
        this.control = addGroup("control", Use.CONTROL, 1);
        this.controlWorker = workers.get(workers.size() - 1);
        this.viewWrites = addGroup("view-writer", Use.VIEWS, 1);
        this.viewQueries = addGroup("view-reader", Use.VIEWS, 2);
    }

    /**
     * Starts the threads. They connect when there is work, so this succeeds even if the server is down.
     *
     * @param onUnknownOutcome called for each write that is repeated because its outcome is unknown
     */
    public static Database open(PostgresqlSettings settings, NodeThreads threads, Runnable onUnknownOutcome) {
        Database database = new Database(settings, threads, onUnknownOutcome);
        database.workers.stream()
                .filter(worker -> !worker.servesViews())
                .forEach(worker -> worker.thread().start());
        database.expireRequests();
        new Housekeeping(database).scheduleRound();
        return database;
    }

    /** Events and states. */
    public WorkerQueue writes() {
        return writes;
    }

    /** The fences that recoveries acquire. */
    public WorkerQueue fences() {
        return fences;
    }

    public WorkerQueue reads() {
        return reads;
    }

    /** Snapshots and deletions. They share one thread, so that a deletion does not overtake an earlier save. */
    public WorkerQueue cleanup() {
        return cleanup;
    }

    /** The cluster record and the numbering of the event log. */
    public WorkerQueue control() {
        return control;
    }

    WorkerQueue viewWrites() {
        startViewWorkers();
        return viewWrites;
    }

    WorkerQueue viewQueries() {
        startViewWorkers();
        return viewQueries;
    }

    private void startViewWorkers() {
        if (!hasStartedViewWorkers.get() && hasStartedViewWorkers.compareAndSet(false, true)) {
            workers.stream()
                    .filter(Worker::servesViews)
                    .forEach(worker -> worker.thread().start());
        }
    }

    /** Returns what currently keeps the store from working, if anything. The failures of views do not count. */
    public Optional<StoreFault> fault() {
        StoreFault lost = loss.get();
        return lost != null
                ? Optional.of(lost)
                : workers.stream()
                        .filter(worker -> !worker.servesViews())
                        .map(Worker::fault)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .or(connections::fault)
                        .or(health::fault);
    }

    /** Completes on one of the store's threads if the server turns out to have lost acknowledged writes. */
    public CompletionStage<StoreFault> whenWritesLost() {
        return writesLost.minimalCompletionStage();
    }

    /** Sets the listener that gets the server's current risks every few seconds, on one of the store's threads. */
    public void onRisks(Consumer<List<Risk>> listener) {
        riskListener = listener;
    }

    void reportRisks(List<Risk> risks) {
        riskListener.accept(risks);
    }

    /** Runs a task that does not block after a delay. If the database is closed, runs {@code ifClosed} instead. */
    public void schedule(Duration delay, Runnable task, Runnable ifClosed) {
        if (timer.isShutdown()) {
            ifClosed.run();
        } else {
            threads.delayed(delay, timer).execute(task);
        }
    }

    /** Serves the queued requests for up to the timeout, fails the others, and closes the connections. */
    @Override
    public void close() {
        isClosed = true;
        queues.forEach(queue -> queue.close(closedMessage()));
        long deadlineNanos = System.nanoTime()
                + (fault().isPresent() ? 0 : settings.timeout().toNanos());
        try {
            for (Worker worker : workers) {
                TimeUnit.NANOSECONDS.timedJoin(worker.thread(), deadlineNanos - System.nanoTime());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        abandonRequests(request -> true, this::closedMessage);
        workers.forEach(worker -> worker.abortIfStuck(System.nanoTime(), Duration.ZERO));
        connections.close();
        workers.forEach(worker -> worker.thread().interrupt());
        timer.shutdown();
        try {
            connections.awaitClosed(deadlineNanos);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    public boolean isClosed() {
        return isClosed;
    }

    public PostgresqlSettings settings() {
        return settings;
    }

    /** Returns whether the functions and tables of schema version 2 exist. It is false until the first connection. */
    public boolean isSchemaUpgraded() {
        return upgrader.isUpgraded();
    }

    String closedMessage() {
        return "The store in " + settings.describe() + " is closed.";
    }

    PostgresqlSchema.StoreRow storeRow() {
        return Objects.requireNonNull(storeRow.get(), "no connection has been opened");
    }

    List<WriteCounter.Count> acknowledgedWrites() {
        return workers.stream()
                .map(worker -> worker.counter().lastAcknowledged())
                .filter(Objects::nonNull)
                .toList();
    }

    SharedConnections connections() {
        return connections;
    }

    Session openSession() throws SQLException {
        Connection connection = logins.attempt(() -> Connector.openForSession(settings));
        try {
            Session session = new Session(connection, this, Connector.allowsNamedStatements(connection, settings));
            requireSameStore(session);
            return session;
        } catch (SQLException | RuntimeException | Error unusable) {
            Connector.discard(connection);
            throw unusable;
        }
    }

    /** Subjects an open connection to all checks of a new one. */
    void checkAgain(Session session) throws SQLException {
        Connector.checkAgain(session.connection(), settings);
        requireSameStore(session);
    }

    private void requireSameStore(Session session) throws SQLException {
        // Only the first connection may create the tables. If they vanish later, this is the wrong database.
        PostgresqlSchema.StoreRow found = PostgresqlSchema.open(
                session.connection(), settings.schema(), settings.createsSchema() && storeRow.get() == null);
        StartupCheck.requireCompleteCopy(found);
        storeRow.compareAndSet(null, found);
        if (!found.identity().equals(storeRow().identity())) {
            throw SqlErrors.unsuitable(
                    "the schema " + settings.schema()
                            + " now holds another store than the one that this node started with; restore that one, or restart all nodes");
        }
        upgrader.onConnected(session.connection());
        requireAcknowledgedWrites(session);
    }

    /** This is the only place that establishes a loss, because only here the server is known to hold the same store. */
    private void requireAcknowledgedWrites(Session session) throws SQLException {
        List<Long> writerIds = acknowledgedWriterIds();
        try {
            session.checkAcknowledgedWrites();
        } catch (SQLException error) {
            if (!SqlErrors.stateOf(error).equals(SqlErrors.WRITES_MISSING)) {
                throw error;
            }
            // A thread that has moved on meanwhile may have removed the row that was checked.
            if (!writerIds.equals(acknowledgedWriterIds())) {
                throw SqlErrors.unconfirmedLoss(error);
            }
            onWritesLost(session);
            throw new SQLException(error.getMessage(), SqlErrors.WRITES_LOST, error);
        }
    }

    private List<Long> acknowledgedWriterIds() {
        return acknowledgedWrites().stream().map(WriteCounter.Count::writerId).toList();
    }

    WriteHealth health() {
        return health;
    }

    void countUnknownOutcomes(long writeCount) {
        for (long i = 0; i < writeCount; i++) {
            onUnknownOutcome.run();
        }
    }

    IllegalStateException toException(SQLException error) {
        return new IllegalStateException(
                loss.get() != null ? SqlErrors.describeLoss(settings) : SqlErrors.describe(settings, error), error);
    }

    synchronized void onFaultChanged() {
        Optional<StoreFault> current = fault();
        if (current.isPresent() != isFaultLogged && !isClosed && loss.get() == null) {
            isFaultLogged = current.isPresent();
            current.ifPresentOrElse(
                    fault -> LOG.warn("{}; retrying", fault.sentence()),
                    () -> LOG.info("{} accepts writes again", settings.describe()));
        }
    }

    /**
     * Fails all requests, and records the loss before the node stops, so that a supervisor's restart cannot hide it.
     */
    private void onWritesLost(Session session) {
        String message = SqlErrors.describeLoss(settings);
        StoreFault found = new StoreFault(StoreFault.Kind.DAMAGED, message);
        boolean isFirst = loss.compareAndSet(null, found);
        queues.forEach(queue -> queue.close(message));
        abandonRequests(request -> true, () -> message);
        if (isFirst) {
            LOG.error("{}", message);
            recordLoss(session);
            writesLost.complete(found);
        }
    }

    @SuppressWarnings("CatchingUnchecked") // The connection may be user code, and the node must stop in any case.
    private void recordLoss(Session session) {
        try {
            session.query("SELECT muster.record_loss(?, ?)", session.withAcknowledgedWrites(), row -> {});
        } catch (SQLException | RuntimeException failed) {
            LOG.error(
                    "Failed to record the loss in {}, so restarted nodes will not be aware of it: {}",
                    settings.describe(),
                    failed.getMessage());
        }
    }

    private WorkerQueue addGroup(String name, Use use, int workerCount) {
        WorkerQueue queue = new WorkerQueue(settings);
        queues.add(queue);
        for (int i = 1; i <= workerCount; i++) {
            workers.add(new Worker(this, threads, queue, use, name + "-" + i));
        }
        return queue;
    }

    /** Runs on the timer, so that requests fail in time even while their worker is blocked. */
    private void expireRequests() {
        long nowNanos = System.nanoTime();
        schedule(EXPIRY_INTERVAL, this::expireRequests, () -> {});
        failExpired(removeRequests(request -> request.isExpired(nowNanos)));
        workers.forEach(
                worker -> worker.abortIfStuck(nowNanos, settings.timeout().plusSeconds(1)));
        controlWorker.abortIfStuck(nowNanos, MAX_CONTROL_WAIT);
        connections.tick(nowNanos);
        onFaultChanged();
    }

    private void abandonRequests(Predicate<Request<?, ?>> condition, Supplier<String> reason) {
        List<Request<?, ?>> abandoned = removeRequests(condition);
        if (!abandoned.isEmpty()) {
            IllegalStateException cause = new IllegalStateException(reason.get());
            abandoned.forEach(request -> request.abandon(cause));
        }
    }

    private void failExpired(List<Request<?, ?>> expired) {
        Optional<StoreFault> current = fault();
        Optional<String> shortage = connections.describeShortage();
        Map<String, IllegalStateException> causes = new HashMap<>();
        for (Request<?, ?> request : expired) {
            Obstacle obstacle = request.obstacle();
            String reason;
            if (obstacle != null && (current.isEmpty() || current.equals(health.fault()))) {
                health.onTimedOut(request, obstacle);
                reason = obstacle.describeTimeout(settings);
            } else {
                reason = current.or(() -> request.argument() instanceof ViewConnections.QueuedTask<?>
                                ? viewFault()
                                : Optional.empty())
                        .map(StoreFault::sentence)
                        .or(() -> shortage)
                        .orElseGet(() -> settings.describe() + " did not respond within "
                                + settings.timeout().toSeconds()
                                + " s; check the server's load and its synchronous standby");
            }
            request.abandon(causes.computeIfAbsent(reason, text -> new IllegalStateException(text)));
        }
    }

    private Optional<StoreFault> viewFault() {
        return workers.stream()
                .filter(Worker::servesViews)
                .map(Worker::fault)
                .filter(Objects::nonNull)
                .findFirst();
    }

    private List<Request<?, ?>> removeRequests(Predicate<Request<?, ?>> condition) {
        List<Request<?, ?>> removed = new ArrayList<>();
        queues.forEach(queue -> removed.addAll(queue.removeIf(condition)));
        workers.forEach(worker -> worker.currentBatch().stream()
                .filter(request -> !request.isAbandoned() && condition.test(request))
                .forEach(removed::add));
        return removed;
    }
}
