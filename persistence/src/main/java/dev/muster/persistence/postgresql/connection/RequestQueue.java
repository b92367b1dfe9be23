package dev.muster.persistence.postgresql.connection;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for a group of connections. A free {@link Worker} takes all queued requests of one operation,
 * so batches grow with the load and a lone request waits for no timer. Operations take turns. Thread safe.
 */
public final class RequestQueue {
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
    private final Map<Operation<?, ?>, Deque<Request<?, ?>>> queued = new LinkedHashMap<>();
    private int size;
    private @Nullable String closedReason;

    RequestQueue(PostgresqlSettings settings) {
        this.settings = settings;
    }

    /** Queues a request. The future completes on one of the store's threads, within the timeout of the settings. */
    public <A, R> CompletableFuture<R> submit(Operation<A, R> operation, A argument) {
        Request<A, R> request = new Request<>(
                operation, argument, System.nanoTime() + settings.timeout().toNanos());
        add(request);
        return request.future();
    }

    /** Queues a task, whose result must not be null. */
    @SuppressWarnings("unchecked") // The result is that of the task.
    public <R> CompletableFuture<R> run(Task<R> task) {
        return (CompletableFuture<R>) submit(SINGLE_TASK, task);
    }

    void add(Request<?, ?> request) {
        String rejection;
        synchronized (this) {
            if (closedReason == null && size < MAX_QUEUED_REQUESTS) {
                queued.computeIfAbsent(request.operation(), any -> new ArrayDeque<>())
                        .add(request);
                size++;
                if (size == 1) {
                    notify();
                }
                return;
            }
            rejection = closedReason == null
                    ? settings.describe() + " is overloaded: " + size + " requests are waiting already"
                    : closedReason;
        }
        request.abandon(new IllegalStateException(rejection));
    }

    /** Returns the next batch, an empty list after {@code maxWait}, or null once the queue is closed and empty. */
    @SuppressWarnings("WaitNotInLoop") // The caller treats an early empty result like a timeout.
    synchronized @Nullable List<Request<?, ?>> take(Duration maxWait) {
        if (size == 0 && closedReason == null) {
            try {
                wait(maxWait.toMillis());
            } catch (InterruptedException ignored) {
                // Only closing the queue ends a worker. A DataSource or a callback may have set the flag.
            }
        }
        if (size == 0) {
            return closedReason == null ? List.of() : null;
        }
        Operation<?, ?> operation = queued.keySet().iterator().next();
        Deque<Request<?, ?>> waiting = Objects.requireNonNull(queued.remove(operation));
        List<Request<?, ?>> batch = new ArrayList<>();
        for (long bytes = 0;
                !waiting.isEmpty() && batch.size() < operation.maxBatchSize() && bytes < MAX_BATCH_BYTES; ) {
            bytes += bytesOf(waiting.element());
            batch.add(waiting.remove());
        }
        size -= batch.size();
        if (!waiting.isEmpty()) {
            queued.put(operation, waiting);
        }
        if (size > 0) {
            notify();
        }
        return batch;
    }

    /** Removes and returns the requests that satisfy a condition. */
    synchronized List<Request<?, ?>> removeIf(Predicate<Request<?, ?>> condition) {
        List<Request<?, ?>> removed = new ArrayList<>();
        for (Deque<Request<?, ?>> waiting : queued.values()) {
            waiting.removeIf(request -> condition.test(request) && removed.add(request));
        }
        queued.values().removeIf(Deque::isEmpty);
        size -= removed.size();
        return removed;
    }

    /** Rejects further requests with the given message. Those that are queued are still served. */
    synchronized void close(String reason) {
        if (closedReason == null) {
            closedReason = reason;
        }
        notifyAll();
    }

    private static <A> long bytesOf(Request<A, ?> request) {
        return request.operation().bytesOf(request.argument());
    }
}
