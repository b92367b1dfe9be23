package dev.muster.runtime.coordination;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Blocks callers. An interrupt ends a wait, and stays set. */
final class Waits {
    /** How often a wait looks at the node's lease, which ends without an event. */
    static final Duration LEASE_CHECK = Duration.ofMillis(50);

    private Waits() {}

    /** Whether the future has ended within the time, in whatever way. */
    static boolean ends(Future<?> future, Duration within) {
        try {
            future.get(TimeUnit.NANOSECONDS.convert(within), TimeUnit.NANOSECONDS);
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
