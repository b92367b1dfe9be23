package dev.muster.build.threads;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/** Waits by spinning at first, so that the caller's next task races with the end of the worker. */
public final class Spinning {
    private Spinning() {}

    /** Returns whether a permit was acquired within 30 seconds. */
    public static boolean acquire(Semaphore semaphore) {
        long deadlineNanos = System.nanoTime() + SECONDS.toNanos(30);
        for (int attempt = 0; !semaphore.tryAcquire(); attempt++) {
            if (System.nanoTime() - deadlineNanos >= 0) {
                return false;
            }
            if (attempt > 1_000) {
                LockSupport.parkNanos(1);
            }
        }
        return true;
    }
}
