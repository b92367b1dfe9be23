package dev.muster.entities.entity;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Estimates how long a request of an overloaded type waits for a thread. When many entities are busy, each has a short
 * queue, and most of the wait is spent in the pool.
 *
 * <p>The estimate is the number of requests that were admitted and have not started, times the recent interval between
 * two starts. An empty task probes the pool: once it has run, the requests before it no longer wait for a thread. So the
 * long queue of one entity does not count against the others. Thread safe.
 */
final class PoolWait {
    private static final int SMOOTHING = 32;

    /** Without a probe in this time, the pool may have caught up unnoticed. */
    private static final long MAX_PROBE_AGE_NANOS = Duration.ofMillis(100).toNanos();

    private final Executor pool;
    private final LongSupplier clock;

    @GuardedBy("this")
    private long backlog;

    @GuardedBy("this")
    private long admittedSinceProbe;

    @GuardedBy("this")
    private boolean isProbing;

    @GuardedBy("this")
    private long probedNanos;

    @GuardedBy("this")
    private long intervalNanos;

    @GuardedBy("this")
    private long lastStartNanos;

    @GuardedBy("this")
    private boolean wasBusyAtLastStart;

    PoolWait(Executor pool, LongSupplier clock) {
        this.pool = pool;
        this.clock = clock;
    }

    /** Returns the expected wait of a request that arrives now. */
    long estimateNanos() {
        boolean startsProbe;
        long waitNanos;
        synchronized (this) {
            boolean isCurrent = isProbing || clock.getAsLong() - probedNanos < MAX_PROBE_AGE_NANOS;
            waitNanos = isCurrent ? backlog * intervalNanos : 0;
            startsProbe = !isProbing;
            if (startsProbe) {
                isProbing = true;
                admittedSinceProbe = 0;
            }
        }
        if (startsProbe) {
            pool.execute(this::onProbeRun);
        }
        return waitNanos;
    }

    private synchronized void onProbeRun() {
        isProbing = false;
        probedNanos = clock.getAsLong();
        backlog = Math.min(backlog, admittedSinceProbe);
    }

    synchronized void onAdmitted() {
        backlog++;
        admittedSinceProbe++;
    }

    synchronized void onDropped() {
        backlog = Math.max(0, backlog - 1);
    }

    synchronized void onStarted() {
        long nowNanos = clock.getAsLong();
        if (wasBusyAtLastStart && backlog > 0) {
            intervalNanos += (Math.min(nowNanos - lastStartNanos, MAX_PROBE_AGE_NANOS) - intervalNanos) / SMOOTHING;
        }
        lastStartNanos = nowNanos;
        backlog = Math.max(0, backlog - 1);
        wasBusyAtLastStart = backlog > 0;
    }
}
