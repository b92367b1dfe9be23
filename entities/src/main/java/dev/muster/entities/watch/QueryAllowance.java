package dev.muster.entities.watch;

import java.time.Duration;

/**
 * Limits the watched queries of one entity to a tenth of its time. It is a token bucket: a tenth of the time that
 * passes becomes credit, and a query may start while there is any. A running query cannot be interrupted, so the credit
 * can become negative, and the queries then rest until it is repaid. Not thread safe.
 */
final class QueryAllowance {
    private static final int TIME_DIVISOR = 10;
    private static final long MAX_CREDIT_NANOS = Duration.ofMillis(100).toNanos();
    private static final long MIN_SLICE_NANOS = Duration.ofMillis(2).toNanos();

    /** The time at which the credit is zero. */
    private long repaidAtNanos;

    private long lastCostNanos;

    QueryAllowance(long nowNanos) {
        this.repaidAtNanos = nowNanos - MAX_CREDIT_NANOS * TIME_DIVISOR;
    }

    /** Returns how long the next query must wait, or 0 if it may start. */
    long restNanos(long nowNanos) {
        return Math.max(0, repaidAtNanos - nowNanos);
    }

    /**
     * Returns how long a slice may start further queries. It grows with the time that the slice has waited in the
     * mailbox, because a long queue would otherwise leave the queries almost nothing.
     */
    static long sliceNanos(long waitedNanos) {
        return Math.max(MIN_SLICE_NANOS, Math.min(MAX_CREDIT_NANOS, waitedNanos / TIME_DIVISOR));
    }

    /**
     * Pays for one evaluation. A long one may have been a pause of the JVM, which a rest would multiply, so it counts
     * in full only if the previous one, of this query or of the entity, was as long.
     */
    void spend(long startNanos, long endNanos, long previousCostOfQueryNanos) {
        long costNanos = endNanos - startNanos;
        long plausibleNanos = Math.max(MAX_CREDIT_NANOS, Math.max(lastCostNanos, previousCostOfQueryNanos));
        lastCostNanos = costNanos;
        long savedNanos = Math.min(startNanos - repaidAtNanos, MAX_CREDIT_NANOS * TIME_DIVISOR);
        repaidAtNanos = startNanos - savedNanos + Math.min(costNanos, plausibleNanos) * TIME_DIVISOR;
    }
}
