package dev.muster.sharding.core.entity;

import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.RestartBackoff;

/**
 * The consecutive failures of an entity and its earliest restart time. Times are readings of one nanosecond clock with
 * an arbitrary origin.
 *
 * <p>The backoff is binary exponential and has no jitter, because an entity does not contend with others. A failure
 * extends the streak if it occurs within the maximum backoff after a restart and nothing was handled successfully in
 * between. An entity that fails for one client in a hundred therefore always restarts immediately, while one that fails
 * on every request restarts less and less often.
 *
 * @param count the number of consecutive failures
 * @param restartAtNanos the earliest restart time; meaningless if {@code count} is 0
 * @param isCausedByStore whether the last failure was attributed to the store
 * @param earlyCount how many of the failures came before the restart time, because a backoff was skipped
 */
public record FailureStreak(int count, long restartAtNanos, boolean isCausedByStore, int earlyCount) {
    /** The streak of an entity that has not failed. */
    public static final FailureStreak NONE = new FailureStreak(0, 0);

    private static final int MAX_FAILURES_TO_KEEP_TELLS = 1000;

    public FailureStreak(int count, long restartAtNanos) {
        this(count, restartAtNanos, false, 0);
    }

    /**
     * Returns the streak after another failure. The first failure allows an immediate restart, and later ones impose a
     * backoff.
     */
    public FailureStreak withFailure(RestartBackoff backoff, long nowNanos) {
        if (isExpired(backoff, nowNanos)) {
            return new FailureStreak(1, nowNanos);
        }
        return new FailureStreak(
                count + 1,
                nowNanos + nextBackoffNanos(backoff),
                false,
                canRestart(nowNanos) ? earlyCount : earlyCount + 1);
    }

    /** Like {@link #withFailure}, with the limited backoff for a failure of the store. */
    FailureStreak withStoreFailure(RestartBackoff backoff, long nowNanos) {
        if (isExpired(backoff, nowNanos)) {
            return new FailureStreak(1, nowNanos, true, 0);
        }
        Backoff limited = Backoff.between(backoff.least(), backoff.most()).forStore();
        return new FailureStreak(limited.countFailure(count), nowNanos + limited.delayNanos(count), true, 0);
    }

    public boolean canRestart(long nowNanos) {
        return count == 0 || nowNanos - restartAtNanos >= 0;
    }

    /**
     * Returns whether tells may wait for the backoff. Each one that fails causes a restart without a further backoff,
     * and a restart can cause more tells, so an entity that never succeeds has to stop collecting them.
     */
    boolean keepsTells() {
        return earlyCount < MAX_FAILURES_TO_KEEP_TELLS;
    }

    /** Returns whether the last restart was so long ago that the next failure starts a new streak. */
    public boolean isExpired(RestartBackoff backoff, long nowNanos) {
        return count == 0 || nowNanos - restartAtNanos >= backoff.most().toNanos();
    }

    /** Returns the backoff for the next failure. It starts at the configured minimum and doubles up to the maximum. */
    private long nextBackoffNanos(RestartBackoff backoff) {
        return Backoff.between(backoff.least(), backoff.most()).delayNanos(count);
    }
}
