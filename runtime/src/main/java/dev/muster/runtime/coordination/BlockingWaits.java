package dev.muster.runtime.coordination;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Blocks callers. An interrupt ends a wait, and stays set. */
final class BlockingWaits {
    /** How often a wait looks at the node's lease, which ends without an event. */
    static final Duration LEASE_CHECK_INTERVAL = Duration.ofMillis(50);

    private BlockingWaits() {}

    /** Whether the future has ended within the time, in whatever way. */
    static boolean awaitDone(Future<?> future, Duration timeout) {
        try {
            future.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // The future tells which.
        }
        return future.isDone();
    }

    static boolean isInterrupted() {
        return Thread.currentThread().isInterrupted();
    }
}
