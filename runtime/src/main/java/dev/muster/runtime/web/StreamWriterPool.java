package dev.muster.runtime.web;

import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/**
 * The threads that open and write event streams.
 *
 * <p>An {@link Exchange} has only blocking writes. They return at once while the socket's buffer has room, so a few
 * threads serve all clients. When so many tasks block that the others stop completing, the pool adds threads until
 * they return. It adds two for each, so that it catches up quickly if many clients stall together. A task that is slow
 * only because the processors are busy must not add threads, which would slow the others further. The queue holds at
 * most one task per client.
 */
final class StreamWriterPool implements Executor {
    private static final int MIN_THREADS = 8;
    private static final int MAX_THREADS = 1024;
    private static final long BLOCKED_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(40);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

    private final ThreadPoolExecutor threads;
    private final Map<Thread, Long> startNanosByThread = new ConcurrentHashMap<>();
    private final AtomicBoolean isCheckScheduled = new AtomicBoolean();
    private final LongAdder completedSinceCheck = new LongAdder();
    private final Executor afterCheckInterval;

    StreamWriterPool(NodeThreads owner) {
        this.afterCheckInterval = owner.delayed(CHECK_INTERVAL);
        this.threads = owner.newFixedPool(owner.named("muster-events"), MIN_THREADS, Integer.MAX_VALUE);
        // A client must still be able to release its resources.
        threads.setRejectedExecutionHandler((task, closedPool) -> task.run());
    }

    @Override
    public void execute(Runnable task) {
        threads.execute(() -> {
            startNanosByThread.put(Thread.currentThread(), System.nanoTime());
            try {
                task.run();
            } finally {
                startNanosByThread.remove(Thread.currentThread());
                completedSinceCheck.increment();
            }
        });
        scheduleCheck();
    }

    private void scheduleCheck() {
        if (!threads.isShutdown() && isCheckScheduled.compareAndSet(false, true)) {
            afterCheckInterval.execute(this::resize);
        }
    }

    private synchronized void resize() {
        isCheckScheduled.set(false);
        long nowNanos = System.nanoTime();
        long blocked = startNanosByThread.values().stream()
                .filter(startNanos -> nowNanos - startNanos > BLOCKED_AFTER_NANOS)
                .count();
        if (blocked > 0 || !threads.getQueue().isEmpty()) {
            scheduleCheck();
        }
        int size = (int) Math.min(MAX_THREADS, MIN_THREADS + 2 * blocked);
        boolean isProgressing = completedSinceCheck.sumThenReset() >= MIN_THREADS;
        if (size > threads.getMaximumPoolSize() && !isProgressing) {
            threads.setMaximumPoolSize(size);
            threads.setCorePoolSize(size);
        } else if (size < threads.getMaximumPoolSize()) {
            threads.setCorePoolSize(size);
            threads.setMaximumPoolSize(size);
        }
    }

    /** Lets the queued tasks run, and then ends the threads. Later tasks run on the caller's thread. */
    void close() {
        threads.shutdown();
    }
}
