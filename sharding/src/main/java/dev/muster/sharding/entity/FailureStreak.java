package dev.muster.sharding.entity;

import dev.muster.sharding.RestartBackoff;

/**
 * How often an entity has failed in a row, and when it may start again. Instants are those of one clock of nanoseconds with any
 * origin.
 *
 * <p>Binary exponential back-off, without jitter: an entity has nobody to collide with. What counts as "in a row" is a failure within the longest
 * wait after a restart, with nothing handled between. So an entity that one client in a hundred makes fail is always back at once, and one that fails
 * with each request is tried ever less often.
 *
 * @param count how many failures in a row there were
 * @param restartAtNanos when the entity may start again; without meaning while there was no failure
 */
public record FailureStreak(int count, long restartAtNanos) {
    /** No failure yet. */
    public static final FailureStreak NONE = new FailureStreak(0, 0);

    /** With one more failure, at {@code nowNanos}: the first lets the entity start at once, others make it wait. */
    public FailureStreak withFailure(RestartBackoff backoff, long nowNanos) {
        if (isExpired(backoff, nowNanos)) {
            return new FailureStreak(1, nowNanos);
        }
        return new FailureStreak(count + 1, nowNanos + nextBackoffNanos(backoff));
    }

    /** Whether the entity may start. */
    public boolean canRestart(long nowNanos) {
        return count == 0 || nowNanos - restartAtNanos >= 0;
    }

    /** Whether the last restart is so long ago that the next failure counts as the first. */
    public boolean isExpired(RestartBackoff backoff, long nowNanos) {
        return count == 0 || nowNanos - restartAtNanos >= backoff.most().toNanos();
    }

    /** The wait after the failure that follows these: {@code least}, twice that, and so on, at most {@code most}. */
    private long nextBackoffNanos(RestartBackoff backoff) {
        long minNanos = backoff.least().toNanos();
        long maxNanos = backoff.most().toNanos();
        int doublings = count - 1;
        return doublings >= Long.numberOfLeadingZeros(minNanos) - 1
                ? maxNanos
                : Math.min(minNanos << doublings, maxNanos);
    }
}
