package dev.muster.runtime.web;

import dev.muster.membership.marker.GuardedBy;
import org.jspecify.annotations.Nullable;

/** Runs one client's tasks, one at a time, so that an interrupt cannot hit another task of the same thread. */
final class Interruptible {
    @GuardedBy("this")
    private @Nullable Thread worker;

    void run(Runnable task) {
        synchronized (this) {
            worker = Thread.currentThread();
        }
        try {
            task.run();
        } finally {
            synchronized (this) {
                worker = null;
                Thread.interrupted();
            }
        }
    }

    synchronized boolean isRunning() {
        return worker != null;
    }

    /** Interrupts the task that is running, if any. */
    synchronized void interrupt() {
        if (worker != null) {
            worker.interrupt();
        }
    }
}
