package dev.muster.sharding.storage;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets one entity of a node at a time be made anew of a long history. A release that changes the form of a state does this to all of them, and each
 * keeps a reader of the store busy that the others need, too. Thread safe.
 */
public final class Rebuilds {
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private @Nullable Runnable atWork;

    /** Whether {@code rebuild} may begin; otherwise it is run when it may, and has to ask again. */
    public synchronized boolean begin(Runnable rebuild) {
        if (atWork == null) {
            atWork = rebuild;
        } else if (!atWork.equals(rebuild)) {
            waiting.add(rebuild);
            return false;
        }
        return true;
    }

    /** It is done, or not wanted any more. */
    public void end(Runnable rebuild) {
        Runnable next = next(rebuild);
        if (next != null) {
            next.run();
        }
    }

    private synchronized @Nullable Runnable next(Runnable ended) {
        waiting.remove(ended);
        if (!ended.equals(atWork)) {
            return null;
        }
        atWork = waiting.isEmpty() ? null : waiting.iterator().next();
        waiting.remove(atWork);
        return atWork;
    }
}
