package dev.muster.membership.threads;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Gives each task an idle thread or else a new one, and queues tasks only once it has reached its maximum size. */
final class ElasticPool extends ThreadPoolExecutor {
    ElasticPool(ThreadFactory factory, int maxThreads, Duration idleTimeout) {
        super(
                0,
                maxThreads,
                idleTimeout.toNanos(),
                TimeUnit.NANOSECONDS,
                new HandOffQueue(),
                factory,
                ElasticPool::enqueue);
    }

    @Override
    public void execute(Runnable task) {
        while (true) {
            try {
                super.execute(task);
                return;
            } catch (NoThreadException retry) {
                Thread.onSpinWait();
            }
        }
    }

    private static void enqueue(Runnable task, ThreadPoolExecutor pool) {
        if (pool.isShutdown()) {
            throw new RejectedExecutionException("The thread pool has been shut down");
        }
        ((HandOffQueue) pool.getQueue()).enqueue(task);
        // The last thread may have ended since the pool was found to be full.
        if ((pool.getPoolSize() == 0 || pool.isShutdown()) && pool.remove(task)) {
            throw new NoThreadException();
        }
    }

    /** Makes {@link #execute} try again. It may have to do so often while another caller is starting the only thread. */
    @SuppressWarnings("serial") // Never serialized.
    private static final class NoThreadException extends RuntimeException {
        NoThreadException() {
            super(null, null, false, false);
        }
    }
}
