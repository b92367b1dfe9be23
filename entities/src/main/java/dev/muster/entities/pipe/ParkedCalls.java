package dev.muster.entities.pipe;

import dev.muster.entities.behavior.PipeSink;
import dev.muster.entities.entity.Turn;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The work toward the replies to one instance's parked requests: the pipes that their handlers have started, and the
 * pipes and one-time timers that follow from those. While any is running, handling a request anew may repeat its work.
 *
 * <p>The work is not attributed to single requests, because the result for one may start the call for the next. Not
 * thread safe.
 */
final class ParkedCalls {
    private final Set<PipeSink> pipes = Collections.newSetFromMap(new IdentityHashMap<>(2));
    private final Set<String> timerKeys = new HashSet<>(2);

    /** The latest pipe result or timer that belongs to this work. */
    private @Nullable Object continuation;

    /** Whether the turn of that input, or its write, has yet to succeed. */
    private boolean isContinuationOpen;

    private boolean hasHandlerFailed;

    /** Returns whether the pipes and timers of a turn belong to this work. */
    @SuppressWarnings("ReferenceEquality") // two timers may have equal messages
    boolean isContinuedBy(Turn turn) {
        return continuation != null && turn.input() == continuation;
    }

    void onPipeStarted(PipeSink pipe) {
        pipes.add(pipe);
    }

    void onPipeEnded(PipeSink pipe, Object result) {
        if (pipes.remove(pipe)) {
            continuation = result;
            isContinuationOpen = true;
        }
    }

    void onTimerStarted(String key) {
        timerKeys.add(key);
    }

    void onTimerFired(String key, Object input) {
        if (timerKeys.remove(key)) {
            continuation = input;
            isContinuationOpen = true;
        }
    }

    void onTimerCanceled(String key) {
        timerKeys.remove(key);
    }

    @SuppressWarnings("ReferenceEquality") // two results may be equal
    void onPostponed(PipeSink pipe, Object result) {
        if (result == continuation) {
            pipes.add(pipe);
        }
    }

    @SuppressWarnings("ReferenceEquality") // two results may be equal
    void onHandlerFailed(Object result) {
        hasHandlerFailed |= result == continuation;
    }

    void onTurnSucceeded() {
        isContinuationOpen = false;
        hasHandlerFailed = false;
    }

    /** Returns whether some of the work has an outcome that the entity has yet to handle or to store. */
    boolean isUnfinished() {
        return isAnyRunning() || (isContinuationOpen && !hasHandlerFailed);
    }

    boolean isAnyRunning() {
        return !pipes.isEmpty() || !timerKeys.isEmpty();
    }
}
