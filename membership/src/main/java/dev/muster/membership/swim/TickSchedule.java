package dev.muster.membership.swim;

/**
 * Decides when the SWIM actor must restart its single timer, and detects when the timer fires late.
 *
 * <p>The timer is restarted only if the state machine needs a tick earlier than the one already scheduled. A timer that
 * fires too late means that this process stalled. The actor must then drain the frames that arrived in the meantime
 * before it ticks, or it would suspect nodes that did respond.
 *
 * <p>This class is pure: time is passed as an argument. Not thread safe.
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

    /** Creates a schedule that treats a delay of more than {@code maxLatenessNanos} as a stall. */
    TickSchedule(long maxLatenessNanos) {
        this.maxLatenessNanos = maxLatenessNanos;
    }

    /**
     * Schedules a tick for {@code nextTickNanos}, unless one is already scheduled no later than that or a drain is in
     * progress. If this returns true, the caller must restart its timer with {@link #delayNanos}.
     */
    boolean rescheduleIfEarlier(long nextTickNanos, long nowNanos) {
        long due = nextTickNanos - nowNanos > 0 ? nextTickNanos : nowNanos;
        if (state == State.DRAINING || (state == State.SET && due - dueNanos >= 0)) {
            return false;
        }
        state = State.SET;
        dueNanos = due;
        return true;
    }

    /** Returns the time until the scheduled tick, or 0 if it is overdue. */
    long delayNanos(long nowNanos) {
        return Math.max(0, dueNanos - nowNanos);
    }

    /**
     * Records that the timer fired and returns whether it was on time. If it was not, the caller must drain its mailbox
     * and call {@link #onDrained} before it ticks.
     */
    boolean recordFiredAndCheckOnTime(long nowNanos) {
        boolean isOnTime = nowNanos - dueNanos <= maxLatenessNanos;
        state = isOnTime ? State.UNSET : State.DRAINING;
        return isOnTime;
    }

    /** Records that the mailbox has been drained after a late timer. */
    void onDrained() {
        state = State.UNSET;
    }
}
