package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.membership.wire.Pure;

/**
 * Spaces the batches to one neighbor by the time that they spend in queues, so that a slow cluster sends fewer and larger
 * ones. A message costs far more CPU time than a write in it, and leases wait for the same processors.
 *
 * <p>As in LEDBAT (RFC 6817), the queueing delay is the round trip minus the shortest one, so a distant neighbor is not
 * taken for a slow one. Not thread safe.
 */
@Pure
final class DeltaPace {
    private static final int GAP_PER_QUEUEING_DELAY = 64;
    private static final int SMOOTHING_DIVISOR = 4;

    /** The shortest round trip drifts upward at this rate, because the route to the neighbor can change. */
    private static final int DRIFT_DIVISOR = 256;

    private final long minGapNanos;
    private final long maxGapNanos;
    private long shortestNanos = Long.MAX_VALUE;
    private long gapNanos;
    private long lastBatchNanos;

    DeltaPace(CrdtSettings settings, long nowNanos) {
        this.minGapNanos = settings.flushInterval().toNanos();
        this.maxGapNanos = Math.max(minGapNanos, settings.digestInterval().toNanos() * 3 / 4);
        this.gapNanos = minGapNanos;
        this.lastBatchNanos = nowNanos - maxGapNanos;
    }

    void onRoundTrip(long nanos) {
        shortestNanos = nanos < shortestNanos ? nanos : shortestNanos + (nanos - shortestNanos) / DRIFT_DIVISOR;
        long wantedNanos = Math.min(maxGapNanos, GAP_PER_QUEUEING_DELAY * (nanos - shortestNanos));
        gapNanos += (Math.max(minGapNanos, wantedNanos) - gapNanos) / SMOOTHING_DIVISOR;
    }

    void onSent(long nowNanos) {
        lastBatchNanos = nowNanos;
    }

    /** Lets the next batch go at once. */
    void release() {
        lastBatchNanos -= gapNanos;
    }

    /** Returns the time between two batches, or 0 if none has been sent lately, so that the delay is unknown. */
    long currentGapNanos(long nowNanos) {
        return nowNanos - lastBatchNanos < 2 * maxGapNanos ? gapNanos : 0;
    }

    /** Returns the time until the next batch may be sent, or 0. */
    long waitNanos(long nowNanos) {
        return Math.max(0, lastBatchNanos + gapNanos - nowNanos);
    }
}
