package dev.muster.faults.machine;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The end of threads and sockets. */
public final class ResourceCleanup {
    private ResourceCleanup() {}

    /**
     * Waits until {@code thread} has ended, so long at most; whether it has. An interrupt does not cut it short, as what the
     * thread uses is to be closed next; it is kept for the caller.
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

    /** Closes what may be broken already, or may never have been opened. */
    public static void closeQuietly(@Nullable AutoCloseable resource) {
        try {
            if (resource != null) {
                resource.close();
            }
        } catch (Exception alreadyBroken) {
            // it is gone either way
        }
    }
}
