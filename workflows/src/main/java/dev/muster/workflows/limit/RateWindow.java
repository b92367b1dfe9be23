package dev.muster.workflows.limit;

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
 * is a period.
 *
 * <p>That rest can last a day, and so can the time until an unused rate is dropped. A checkpoint therefore notes how
 * much of both has passed, and a new owner continues from there. The notes are reset, and stored, before the next
 * permit. They are durations, so no two clocks are compared. Not thread safe.
 */
@Pure
final class RateWindow {
    private static final long MIN_RETENTION_NANOS = 60_000_000_000L;

    /** A checkpoint ignores shorter times, so that a busy limit never writes. */
    private static final long MIN_NOTED_NANOS = 10_000_000_000L;

    private final Rate rate;

    /** For each call of the last period, a time by which it had been made. Oldest first. */
    private final Deque<Long> callNanos = new ArrayDeque<>();

    private long nextSlotNanos;
    private long slotOfLastGrantNanos;
    private long lastGrantNanos;
    private long lastRequestNanos;
    private long restedMillis;
    private long unusedMillis;

    /** Creates a window that assumes the worst about the past, as far as the stored times allow it. */
    RateWindow(StoredRate stored, long nowNanos) {
        this.rate = stored.rate();
        this.restedMillis = stored.restedMillis();
        this.unusedMillis = stored.unusedMillis();
        this.lastGrantNanos = nowNanos - restedMillis * Rate.NANOS_PER_MILLI;
        this.lastRequestNanos = nowNanos - unusedMillis * Rate.NANOS_PER_MILLI;
        this.nextSlotNanos = Math.max(nowNanos, lastGrantNanos + rate.restNanos());
        this.slotOfLastGrantNanos = nextSlotNanos;
    }

    /** Creates the window of a rate that has just come into use. It rests first if {@code mayFollowCalls} is set. */
    static RateWindow ofNewRate(Rate rate, long nowNanos, boolean mayFollowCalls) {
        long restedMillis = mayFollowCalls ? 0 : rate.restNanos() / Rate.NANOS_PER_MILLI + 1;
        return new RateWindow(new StoredRate(rate, restedMillis, 0), nowNanos);
    }

    StoredRate toStored() {
        return new StoredRate(rate, restedMillis, unusedMillis);
    }

    /** Notes the times that have passed. No request may be held, because its permit would make them wrong. */
    void checkpoint(long nowNanos) {
        restedMillis = millisToNote(nowNanos - lastGrantNanos, rate.restNanos());
        unusedMillis = millisToNote(nowNanos - lastRequestNanos, retentionNanos());
    }

    private static long millisToNote(long passedNanos, long neededNanos) {
        return passedNanos < MIN_NOTED_NANOS ? 0 : Math.min(passedNanos, neededNanos) / Rate.NANOS_PER_MILLI;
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
        unusedMillis = 0;
    }

    /** Is called when a request of any rate is held, so that a permit may follow. */
    void onHeld() {
        restedMillis = 0;
    }

    /** Frees the turn of the latest permit, which was not used. */
    void revokeLastGrant() {
        nextSlotNanos = slotOfLastGrantNanos;
    }

    void onGranted(long nowNanos) {
        lastGrantNanos = nowNanos;
        slotOfLastGrantNanos = nextSlotNanos;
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
        return lastRequestNanos + retentionNanos();
    }

    private long retentionNanos() {
        return Math.max(MIN_RETENTION_NANOS, PermitQueue.MAX_HOLD_NANOS + rate.settleNanos() + rate.periodNanos());
    }

    private void dropOldCalls(long nowNanos) {
        while (!callNanos.isEmpty() && callNanos.getFirst() + rate.periodNanos() <= nowNanos) {
            callNanos.removeFirst();
        }
    }
}
