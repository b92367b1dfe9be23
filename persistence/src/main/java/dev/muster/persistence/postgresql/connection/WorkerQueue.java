package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.marker.GuardedBy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for a group of workers. Thread safe.
 *
 * <p>Each operation, and each kind of task, has a lane. A free {@link Worker} takes all queued requests of one lane, so
 * batches grow with the load and a lone request waits for no timer. Lanes take turns. A lane whose table is locked is
 * paused as a whole, while a request whose row is locked is held back alone, with those that must not overtake it.
 */
public final class WorkerQueue {
    private static final int MAX_QUEUED_REQUESTS = 100_000;
    private static final long MAX_BATCH_BYTES = 2 << 20;

    /** Work for one caller that is not batched. It must be safe to repeat. */
    public interface Task<R> {
        R run(Session session) throws SQLException;
    }

    private static final Operation<Task<?>, Object> SINGLE_TASK = new Operation<>() {
        @Override
        public void execute(Session session, List<Request<Task<?>, Object>> batch) throws SQLException {
            batch.get(0).succeed(batch.get(0).argument().run(session));
        }

        @Override
        public int maxBatchSize() {
            return 1;
        }
    };

    private final PostgresqlSettings settings;

    @GuardedBy("this")
    private final Map<Object, Deque<Request<?, ?>>> lanes = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Set<Object> pausedLanes = new HashSet<>();

    /** Deferred requests and their followers, by order key, or by the request itself if it has none. */
    @GuardedBy("this")
    private final Map<Object, List<Request<?, ?>>> held = new HashMap<>();

    @GuardedBy("this")
    private int size;

    @GuardedBy("this")
    private @Nullable String closedReason;

    WorkerQueue(PostgresqlSettings settings) {
        this.settings = settings;
    }

    /** Queues a request. The future completes on one of the store's threads, within the timeout of the settings. */
    public <A, R> CompletableFuture<R> submit(Operation<A, R> operation, A argument) {
        return submit(operation, argument, operation);
    }

    /** Queues a task, whose result must not be null. */
    @SuppressWarnings("unchecked") // The result is that of the task.
    public <R> CompletableFuture<R> run(Task<R> task) {
        return (CompletableFuture<R>) submit(SINGLE_TASK, task, task.getClass());
    }

    private <A, R> CompletableFuture<R> submit(Operation<A, R> operation, A argument, Object lane) {
        Request<A, R> request = new Request<>(
                operation,
                argument,
                lane,
                System.nanoTime() + settings.timeout().toNanos());
        String rejection;
        synchronized (this) {
            if (closedReason == null && size < MAX_QUEUED_REQUESTS) {
                Deque<Request<?, ?>> waiting = lanes.computeIfAbsent(lane, any -> new ArrayDeque<>());
                waiting.add(request);
                size++;
                if (waiting.size() == 1) {
                    notify();
                }
                return request.future();
            }
            rejection = closedReason == null
                    ? settings.describe() + " is overloaded: " + size + " requests are waiting already"
                    : closedReason;
        }
        request.abandon(new IllegalStateException(rejection));
        return request.future();
    }

    /** Returns the next batch, an empty list after {@code maxWait}, or null once the queue is closed and empty. */
    @SuppressWarnings("WaitNotInLoop") // The caller treats an early empty result like a timeout.
    synchronized @Nullable List<Request<?, ?>> take(Duration maxWait) {
        if (nextLane() == null && !isDrained()) {
            try {
                wait(maxWait.toMillis());
            } catch (InterruptedException ignored) {
                // Only closing the queue ends a worker. A DataSource or a callback may have set the flag.
            }
        }
        Object lane = nextLane();
        if (lane == null) {
            return isDrained() ? null : List.of();
        }
        Deque<Request<?, ?>> waiting = Objects.requireNonNull(lanes.remove(lane));
        int maxBatchSize = waiting.element().operation().maxBatchSize();
        List<Request<?, ?>> batch = new ArrayList<>();
        for (long bytes = 0; !waiting.isEmpty() && batch.size() < maxBatchSize && bytes < MAX_BATCH_BYTES; ) {
            Request<?, ?> request = waiting.remove();
            List<Request<?, ?>> earlier = held.isEmpty() ? null : held.get(holdKey(request));
            if (earlier == null) {
                bytes += bytesOf(request);
                batch.add(request);
            } else {
                earlier.add(request);
            }
        }
        size -= batch.size();
        if (!waiting.isEmpty()) {
            lanes.put(lane, waiting);
        }
        wakeWorkers();
        return batch;
    }

    /** Returns requests to the head of their lane. */
    synchronized void putBack(List<? extends Request<?, ?>> requests) {
        for (int i = requests.size() - 1; i >= 0; i--) {
            Request<?, ?> request = requests.get(i);
            lanes.computeIfAbsent(request.lane(), any -> new ArrayDeque<>()).addFirst(request);
        }
        size += requests.size();
        wakeWorkers();
    }

    /** Keeps a lane's requests from being taken until {@link #resume} is called. */
    synchronized void pause(Object lane) {
        pausedLanes.add(lane);
    }

    synchronized void resume(Object lane) {
        pausedLanes.remove(lane);
        wakeWorkers();
    }

    /** Holds back requests, and later ones with the same order key. Returns those to pass to {@link #release}. */
    synchronized List<Request<?, ?>> hold(List<? extends Request<?, ?>> requests) {
        List<Request<?, ?>> leaders = new ArrayList<>();
        for (Request<?, ?> request : requests) {
            List<Request<?, ?>> group = held.computeIfAbsent(holdKey(request), any -> new ArrayList<>());
            if (group.isEmpty()) {
                leaders.add(request);
            }
            group.add(request);
        }
        size += requests.size();
        return leaders;
    }

    synchronized void release(Request<?, ?> leader) {
        List<Request<?, ?>> group = Objects.requireNonNullElse(held.remove(holdKey(leader)), List.of());
        size -= group.size();
        putBack(group);
    }

    /** Removes and returns the requests that satisfy a condition. */
    synchronized List<Request<?, ?>> removeIf(Predicate<Request<?, ?>> condition) {
        List<Request<?, ?>> removed = new ArrayList<>();
        Predicate<Request<?, ?>> remove = request -> condition.test(request) && removed.add(request);
        lanes.values().forEach(waiting -> waiting.removeIf(remove));
        lanes.values().removeIf(Deque::isEmpty);
        held.values().forEach(group -> group.removeIf(remove));
        held.values().removeIf(List::isEmpty);
        size -= removed.size();
        wakeWorkers();
        return removed;
    }

    /** Rejects further requests with the given message. Those that are queued are still served. */
    synchronized void close(String reason) {
        if (closedReason == null) {
            closedReason = reason;
        }
        notifyAll();
    }

    @GuardedBy("this")
    private @Nullable Object nextLane() {
        for (Object lane : lanes.keySet()) {
            if (!pausedLanes.contains(lane)) {
                return lane;
            }
        }
        return null;
    }

    @GuardedBy("this")
    private boolean isDrained() {
        return closedReason != null && size == 0;
    }

    @GuardedBy("this")
    private void wakeWorkers() {
        if (isDrained()) {
            notifyAll();
        } else if (nextLane() != null) {
            notify();
        }
    }

    private static Object holdKey(Request<?, ?> request) {
        return Objects.requireNonNullElse(request.orderKey(), request);
    }

    private static <A> long bytesOf(Request<A, ?> request) {
        return request.operation().bytesOf(request.argument());
    }
}
