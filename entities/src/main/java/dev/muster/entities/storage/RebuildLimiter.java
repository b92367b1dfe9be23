package dev.muster.entities.storage;

import dev.muster.membership.marker.GuardedBy;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Allows only one entity on a node at a time to rebuild its state from a long event history. A release that changes a
 * state schema makes all entities of the type rebuild, and each occupies a store reader that other entities need too.
 * Thread safe.
 */
public final class RebuildLimiter {
    @GuardedBy("this")
    private final Set<Runnable> waiting = new LinkedHashSet<>();

    @GuardedBy("this")
    private @Nullable Runnable running;

    /**
     * Returns whether the rebuild may start now. If not, it is queued and run when its turn comes, and must then call
     * this method again.
     */
    public synchronized boolean tryAcquire(Runnable rebuild) {
        if (running == null) {
            running = rebuild;
        } else if (!running.equals(rebuild)) {
            waiting.add(rebuild);
            return false;
        }
        return true;
    }

    /** Removes a rebuild that has finished or was canceled. If it was the running one, runs the next in the queue. */
    public void release(Runnable rebuild) {
        Runnable next = removeAndPollNext(rebuild);
        if (next != null) {
            next.run();
        }
    }

    private synchronized @Nullable Runnable removeAndPollNext(Runnable ended) {
        waiting.remove(ended);
        if (!ended.equals(running)) {
            return null;
        }
        running = waiting.isEmpty() ? null : waiting.iterator().next();
        waiting.remove(running);
        return running;
    }
}
