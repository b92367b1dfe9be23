package dev.muster.membership.retry;

import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * The one slow timer for the unanswered requests to a peer. Evidence of loss repeats a request at once, so this timer
 * covers only losses that leave none. It runs for the requests that were unanswered when it started, so later ones cannot
 * postpone it. It doubles with each repetition, and waits one step longer if the peer has answered any of them.
 *
 * <p>Not thread safe.
 *
 * @param <T> the identity of a request
 */
@Pure
public final class Repeats<T> {
    public static final Backoff BACKOFF = Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(4));

    private final Backoff backoff;
    private final Set<T> timed = new HashSet<>();
    private long startNanos;
    private int repetitions;
    private boolean hasProgress;

    public Repeats() {
        this(BACKOFF);
    }

    public Repeats(Backoff backoff) {
        this.backoff = backoff;
    }

    /** Advances the timer, and returns whether to repeat the unanswered requests now. */
    public boolean isDue(Set<T> unanswered, long nowNanos) {
        hasProgress |= timed.retainAll(unanswered);
        boolean isDue =
                !timed.isEmpty() && nowNanos - startNanos >= backoff.delayNanos(repetitions + (hasProgress ? 2 : 1));
        if (isDue || timed.isEmpty()) {
            repetitions = isDue ? repetitions + 1 : 0;
            timed.addAll(unanswered);
            startNanos = nowNanos;
            hasProgress = false;
        }
        return isDue;
    }
}
