package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a backlog from feeding itself. Once a queue is longer than its callers' timeout, every ask expires before its
 * turn. Handling it would help nobody, and the callers' retries would keep the queue long after the overload has ended.
 *
 * <p>An estimate of the wait can be far off, because requests differ in cost. So nothing is dropped or refused until
 * several asks have really expired in a queue. Until then, no clock is read and no time is measured.
 *
 * <p>There is one for each entity type on a node, because entities also wait for each other's threads. Thread safe.
 */
final class LateAsks {
    /** This many asks have to expire in a queue before the type counts as overloaded. They still run. */
    static final int TOLERATED = 8;

    /** The overload ends when no ask has been late for this long. */
    static final long MEMORY_NANOS = Duration.ofSeconds(30).toNanos();

    private final LongSupplier clock;
    private final PoolWait poolWait;

    /** Stands in for the time of an entity that has not been measured yet. A lost update does no harm. */
    private final ServiceTime ofAllEntities = new ServiceTime();

    private volatile boolean isOverloaded;
    private volatile long lastLateNanos;

    @GuardedBy("this")
    private int expiredCount;

    /** The moving average of the time from the start of a request to the end of its write. */
    static final class ServiceTime {
        private static final int SMOOTHING = 8;

        private long averageNanos;
        private long startNanos;
        private boolean isRunning;

        private void add(long sampleNanos) {
            long previous = averageNanos;
            averageNanos = previous == 0 ? sampleNanos : previous + (sampleNanos - previous) / SMOOTHING;
        }
    }

    LateAsks(Executor pool, LongSupplier clock) {
        this.poolWait = new PoolWait(pool, clock);
        this.clock = clock;
    }

    boolean isOverloaded() {
        return isOverloaded && !tryEndOverload();
    }

    private boolean tryEndOverload() {
        boolean isOver = clock.getAsLong() - lastLateNanos > MEMORY_NANOS;
        if (isOver) {
            isOverloaded = false;
        }
        return isOver;
    }

    /**
     * Notes the arrival of a request while the type is overloaded. Returns false if it is an ask that would expire behind
     * those that are already waiting. The pool does not serve entities strictly in turn, so its wait counts twice.
     *
     * @param ask null for a request that does not expire
     */
    boolean tryAdmit(@Nullable ExpiringAsk ask, int waitingRequests, @Nullable ServiceTime time) {
        long waitNanos = 2 * poolWait.estimateNanos() + (time == null ? 0 : waitingRequests * time.averageNanos);
        long remainingMillis = ask == null ? -1 : ask.callerRemainingMillis();
        if (remainingMillis >= 0 && waitNanos > TimeUnit.MILLISECONDS.toNanos(remainingMillis)) {
            lastLateNanos = clock.getAsLong();
            return false;
        }
        poolWait.onAdmitted();
        return true;
    }

    /** Notes the turn of an ask while the type is not overloaded. */
    void checkExpiry(ExpiringAsk ask) {
        if (ask.hasExpired()) {
            onExpired();
        }
    }

    private synchronized void onExpired() {
        long nowNanos = clock.getAsLong();
        expiredCount = expiredCount > 0 && nowNanos - lastLateNanos <= MEMORY_NANOS ? expiredCount + 1 : 1;
        lastLateNanos = nowNanos;
        if (expiredCount >= TOLERATED) {
            expiredCount = 0;
            isOverloaded = true;
        }
    }

    /**
     * Returns whether an ask has too little time left at its turn. Dropping only the expired ones would not be enough,
     * because the next in a full queue is always about to expire. An ask that has not waited for half of its timeout
     * always runs, so that a wrong average gets corrected.
     */
    boolean shouldDrop(ExpiringAsk ask, ServiceTime time) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(ask.timeoutMillis());
        long averageNanos = time.averageNanos == 0 ? ofAllEntities.averageNanos : time.averageNanos;
        long neededNanos = Math.min(timeoutNanos / 2, 2 * averageNanos + timeoutNanos / 10);
        boolean isLate = timeoutNanos >= 0 && TimeUnit.MILLISECONDS.toNanos(ask.callerRemainingMillis()) <= neededNanos;
        if (isLate) {
            lastLateNanos = clock.getAsLong();
            poolWait.onDropped();
        }
        return isLate;
    }

    void onRequestStarted(ServiceTime time) {
        time.startNanos = clock.getAsLong();
        time.isRunning = true;
        poolWait.onStarted();
    }

    /** Ends the measurement of an entity's current request, if there is one. */
    void onInputFinished(ServiceTime time) {
        if (time.isRunning) {
            time.isRunning = false;
            long sampleNanos = Math.max(1, clock.getAsLong() - time.startNanos);
            time.add(sampleNanos);
            ofAllEntities.add(sampleNanos);
        }
    }
}
