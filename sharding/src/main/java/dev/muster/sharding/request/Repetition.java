package dev.muster.sharding.request;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/** When a request is sent again that its owner could not carry out yet: soon at first, then ever less often. */
@Pure
final class Repetition {
    /** There is no time for another one, which is to be answered, too. */
    static final long NEVER = -1;

    private static final long FIRST_NANOS = Duration.ofMillis(50).toNanos();
    private static final long LONGEST_NANOS = Duration.ofSeconds(1).toNanos();
    private static final int MOST_DOUBLINGS = 10;

    private Repetition() {}

    /**
     * How long to wait, or {@link #NEVER}.
     *
     * @param refusals how often it has been refused
     * @param leftNanos how much time there is for an answer
     * @param chance from 0 to 1, so that those who were refused together do not come back together
     */
    static long delayNanos(int refusals, long leftNanos, double chance) {
        if (leftNanos < 2 * FIRST_NANOS) {
            return NEVER;
        }
        long step = Math.min(LONGEST_NANOS, FIRST_NANOS << Math.min(refusals - 1, MOST_DOUBLINGS));
        return Math.min((long) (step * (0.75 + chance / 2)), leftNanos / 2);
    }
}
