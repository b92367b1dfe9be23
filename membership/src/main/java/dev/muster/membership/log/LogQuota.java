package dev.muster.membership.log;

import dev.muster.membership.marker.GuardedBy;

/** Allows ten log lines a minute, for failures that are each worth a line but can come in floods. Thread safe. */
public final class LogQuota {
    private static final int MAX_LINES = 10;
    private static final long WINDOW_MILLIS = 60_000;

    @GuardedBy("this")
    private long windowStartMillis;

    @GuardedBy("this")
    private int lines;

    /** Returns whether a line may be logged now. A clock that has been set back starts a new minute. */
    public synchronized boolean tryAcquire(long nowMillis) {
        if (Math.abs(nowMillis - windowStartMillis) >= WINDOW_MILLIS) {
            windowStartMillis = nowMillis;
            lines = 0;
        }
        if (lines == MAX_LINES) {
            return false;
        }
        lines++;
        return true;
    }
}
