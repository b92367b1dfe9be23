package dev.muster.faults.machine;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Helpers for shutting down threads and closing sockets. */
public final class ResourceCleanup {
    private ResourceCleanup() {}

    /**
     * Waits for {@code thread} to exit. An interrupt does not end the wait, because the caller is about to close the
     * resources that the thread uses; the interrupt status is restored afterward.
     *
     * @return whether the thread exited within the timeout
     */
    public static boolean joinUninterruptibly(Thread thread, long timeoutSeconds) {
        boolean isInterrupted = false;
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
        long remainingNanos = deadlineNanos - System.nanoTime();
        while (thread.isAlive() && remainingNanos > 0) {
            try {
                TimeUnit.NANOSECONDS.timedJoin(thread, remainingNanos);
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
            remainingNanos = deadlineNanos - System.nanoTime();
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }

    /** Closes the resource if it is not null, and ignores any failure. */
    public static void closeQuietly(@Nullable AutoCloseable resource) {
        try {
            if (resource != null) {
                resource.close();
            }
        } catch (Exception alreadyBroken) {
            // The resource is unusable either way.
        }
    }
}
