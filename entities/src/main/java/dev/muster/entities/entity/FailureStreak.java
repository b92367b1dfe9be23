package dev.muster.entities.entity;

import dev.muster.entities.behavior.StartWork;
import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.RestartBackoff;
import java.time.Duration;

/**
 * The consecutive failures of an entity and its earliest restart time. Times are readings of one nanosecond clock with
 * an arbitrary origin.
 *
 * <p>The backoff is binary exponential and has no jitter, because an entity does not contend with others. A failure
 * extends the streak if it occurs within the maximum backoff after a restart and no success has ended the streak. An
 * entity that fails for one client in a hundred therefore always restarts immediately, while one that fails on every
 * request restarts less and less often.
 *
 * <p>A restart repeats the entity's {@link StartWork}, with its successes and its failures. If either the success or the
 * last failure is start work, the streak therefore ends only once the instance has lasted for a second.
 *
 * @param count the number of consecutive failures
 * @param restartAtNanos the earliest restart time; meaningless if {@code count} is 0
 * @param isCausedByStore whether the last failure was attributed to the store
 * @param earlyCount how many of the failures came before the restart time, because a backoff was skipped
 * @param isCausedByStart whether the last failure was in start work
 */
public record FailureStreak(
        int count, long restartAtNanos, boolean isCausedByStore, int earlyCount, boolean isCausedByStart) {
    /** The streak of an entity that has not failed. */
    public static final FailureStreak NONE = new FailureStreak(0, 0);

    private static final int MAX_FAILURES_TO_KEEP_TELLS = 1000;
    private static final Duration MIN_HEALTHY_RUN = Duration.ofSeconds(1);

    public FailureStreak(int count, long restartAtNanos) {
        this(count, restartAtNanos, false, 0, false);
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
                canRestart(nowNanos) ? earlyCount : earlyCount + 1,
                false);
    }

    /** Like {@link #withFailure}, with the limited backoff for a failure of the store. */
    FailureStreak withStoreFailure(RestartBackoff backoff, long nowNanos) {
        if (isExpired(backoff, nowNanos)) {
            return new FailureStreak(1, nowNanos, true, 0, false);
        }
        Backoff limited = Backoff.between(backoff.least(), backoff.most()).forStore();
        return new FailureStreak(limited.countFailure(count), nowNanos + limited.delayNanos(count), true, 0, false);
    }

    /** Marks the last failure as one in start work. */
    FailureStreak causedByStart() {
        return new FailureStreak(count, restartAtNanos, isCausedByStore, earlyCount, true);
    }

    /** Returns the streak after an input has been handled successfully. */
    FailureStreak withSuccess(long nowNanos, boolean isStartWork) {
        boolean isEnded = !(isStartWork || isCausedByStart) || nowNanos - restartAtNanos >= MIN_HEALTHY_RUN.toNanos();
        return isEnded ? NONE : new FailureStreak(count, restartAtNanos, isCausedByStore, 0, isCausedByStart);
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
