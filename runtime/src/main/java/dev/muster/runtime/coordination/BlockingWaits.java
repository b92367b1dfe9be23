package dev.muster.runtime.coordination;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Helpers for blocking on futures. An interrupt ends the wait and leaves the thread's interrupt flag set. */
final class BlockingWaits {
    /**
     * How often a waiting thread checks the node's lease. It has to poll, because a lease expires without a
     * notification.
     */
    static final Duration LEASE_CHECK_INTERVAL = Duration.ofMillis(50);

    private BlockingWaits() {}

    /** Waits up to the timeout and returns whether the future has completed, normally or exceptionally. */
    static boolean awaitDone(Future<?> future, Duration timeout) {
        try {
            future.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // The return value distinguishes a failed future from a timeout.
        }
        return future.isDone();
    }

    static boolean isInterrupted() {
        return Thread.currentThread().isInterrupted();
    }
}
