package dev.muster.sharding.storage;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets one entity of a node at a time be made anew of a long history. A release that changes the form of a state does this to all of them, and each
 * keeps a reader of the store busy that the others need, too. Thread safe.
 */
public final class RebuildLimiter {
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private @Nullable Runnable running;

    /** Whether {@code rebuild} may begin; otherwise it is run when it may, and has to ask again. */
    public synchronized boolean tryAcquire(Runnable rebuild) {
        if (running == null) {
            running = rebuild;
        } else if (!running.equals(rebuild)) {
            waiting.add(rebuild);
            return false;
        }
        return true;
    }

    /** It is done, or not wanted any more. */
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
