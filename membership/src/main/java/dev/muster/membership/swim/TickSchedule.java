package dev.muster.membership.swim;

/**
 * When the one timer of a machine must be set, and whether it went off in time. The machine says when it wants its next
 * tick; the timer is set anew only when that is earlier than what it is set to. When it goes off later than allowed, this
 * process stalled: then what others sent meanwhile must be heard before the tick judges their silence. A pure rule: time is
 * an argument. Not thread safe.
 */
final class TickSchedule {
    private final long maxLatenessNanos;
    private State state = State.UNSET;
    private long dueNanos;

    private enum State {
        UNSET,
        SET,
        DRAINING
    }

    /** A timer that may be at most {@code maxLatenessNanos} late. */
    TickSchedule(long maxLatenessNanos) {
        this.maxLatenessNanos = maxLatenessNanos;
    }

    /** Whether the timer must be set, to {@link #delayNanos}, so that the machine has its tick at {@code nextTickNanos}. */
    boolean rescheduleIfEarlier(long nextTickNanos, long nowNanos) {
        long due = nextTickNanos - nowNanos > 0 ? nextTickNanos : nowNanos;
        if (state == State.DRAINING || (state == State.SET && due - dueNanos >= 0)) {
            return false;
        }
        state = State.SET;
        dueNanos = due;
        return true;
    }

    /** How long until the timer must go off, at least 0. */
    long delayNanos(long nowNanos) {
        return Math.max(0, dueNanos - nowNanos);
    }

    /** The timer went off: whether in time, so that the tick may come. If not, it comes when the mail has been read. */
    boolean recordFiredAndCheckOnTime(long nowNanos) {
        boolean isOnTime = nowNanos - dueNanos <= maxLatenessNanos;
        state = isOnTime ? State.UNSET : State.DRAINING;
        return isOnTime;
    }

    /** The mail has been read, and the tick comes now. */
    void onDrained() {
        state = State.UNSET;
    }
}
