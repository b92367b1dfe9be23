package dev.muster.sharding.limit;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Decides when one rate allows the next permit. Times are nanoseconds on the clock of the limit's owner.
 *
 * <p>Two rules apply. The first keeps the limit: a permit counts from its grant until one period after its call is
 * known to have been made, and only as many permits as the rate has calls may count at once. A permit that is used late
 * therefore also frees its place late. The second spreads the permits evenly, as in the generic cell rate algorithm:
 * any k + 1 grants span at least k intervals, less one margin.
 *
 * <p>The second rule lets a new owner continue without knowing the former owner's permits. At worst those were granted
 * one interval apart right up to the takeover, and were used as late as possible. The new owner waits until the last of
 * them has settled, plus a margin and an interval. Any n + 1 calls of both owners then span at least n intervals, which
 * is a period. Not thread safe.
 */
@Pure
final class RateWindow {
    private static final long MIN_RETENTION_NANOS = 60_000_000_000L;

    private final Rate rate;

    /** For each call of the last period, a time by which it had been made. Oldest first. */
    private final Deque<Long> callNanos = new ArrayDeque<>();

    private long nextSlotNanos;
    private long lastRequestNanos;

    /** Creates a window that assumes the worst about the past if {@code mayFollowCalls} is set. */
    RateWindow(Rate rate, long nowNanos, boolean mayFollowCalls) {
        this.rate = rate;
        this.lastRequestNanos = nowNanos;
        this.nextSlotNanos =
                nowNanos + (mayFollowCalls ? rate.settleNanos() + rate.marginNanos() + rate.intervalNanos() : 0);
    }

    Rate rate() {
        return rate;
    }

    /** Returns the earliest time of the next permit if all calls are reported promptly. */
    long nextSlotNanos() {
        return nextSlotNanos;
    }

    /** Returns the earliest time of the next permit, or {@code Long.MAX_VALUE} if an open permit has to end first. */
    long nextPermitNanos(long nowNanos, int openPermits) {
        dropOldCalls(nowNanos);
        if (openPermits + callNanos.size() < rate.calls()) {
            return nextSlotNanos;
        }
        return callNanos.isEmpty()
                ? Long.MAX_VALUE
                : Math.max(nextSlotNanos, callNanos.getFirst() + rate.periodNanos());
    }

    void onRequested(long nowNanos) {
        lastRequestNanos = nowNanos;
    }

    void onGranted(long nowNanos) {
        // Only a timer's lateness is made up for. After an idle time, the next permit waits for a full interval.
        boolean isCatchingUp = nowNanos - nextSlotNanos <= rate.marginNanos() + rate.intervalNanos();
        nextSlotNanos = (isCatchingUp ? Math.max(nextSlotNanos, nowNanos - rate.marginNanos()) : nowNanos)
                + rate.intervalNanos();
    }

    void onCallMade(long nowNanos) {
        dropOldCalls(nowNanos);
        callNanos.addLast(nowNanos);
    }

    /** Returns when no call that asked for this rate can count anymore, so that the window may be dropped. */
    long obsoleteAtNanos() {
        return lastRequestNanos
                + Math.max(MIN_RETENTION_NANOS, PermitQueue.MAX_HOLD_NANOS + rate.settleNanos() + rate.periodNanos());
    }

    private void dropOldCalls(long nowNanos) {
        while (!callNanos.isEmpty() && callNanos.getFirst() + rate.periodNanos() <= nowNanos) {
            callNanos.removeFirst();
        }
    }
}
