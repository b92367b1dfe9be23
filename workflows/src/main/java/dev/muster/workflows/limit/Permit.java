package dev.muster.workflows.limit;

import dev.muster.entities.behavior.CallPermit;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RetryAfter;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The right to start one attempt at a limited call before a deadline. The limit counts the permit until it is reported,
 * so a lost report only delays later calls. Thread safe.
 */
public final class Permit implements CallPermit {
    private final RateLimits limits;
    private final RateLimit limit;
    private final String id;
    private final long deadlineNanos;
    private final AtomicBoolean isReported = new AtomicBoolean();

    /**
     * Creates a permit.
     *
     * @param earliestGrantNanos a time on this node's clock that is not later than the grant
     */
    Permit(RateLimits limits, RateLimit limit, String id, long earliestGrantNanos) {
        this.limits = limits;
        this.limit = limit;
        this.id = id;
        this.deadlineNanos = earliestGrantNanos + Rate.VALIDITY_NANOS;
    }

    public String limitName() {
        return limit.name();
    }

    @Override
    public boolean tryUse() {
        if (giveBackIfExpired()) {
            return false;
        }
        limits.countersOf(limit.name()).calls.increment();
        return true;
    }

    /** Gives the permit back if it can no longer be used, and returns whether that is so. */
    public boolean giveBackIfExpired() {
        boolean isExpired = isReported.get() || limits.nanoTime() - deadlineNanos >= 0;
        if (isExpired) {
            limits.countersOf(limit.name()).expiredPermits.increment();
            giveBack();
        }
        return isExpired;
    }

    @Override
    public void whenExpired(Runnable task) {
        limits.runAfter(Duration.ofNanos(Math.max(0, deadlineNanos - limits.nanoTime())), task);
    }

    @Override
    public void onCallStarted() {
        if (!isReported.get()) {
            limits.runAfter(Duration.ofNanos(Rate.of(limit).marginNanos()), () -> report(true));
        }
    }

    @Override
    public void onCallEnded(@Nullable Throwable failure) {
        if (failure instanceof RetryAfter retryAfter) {
            limits.pause(limit.name(), retryAfter.delay());
        }
        report(true);
    }

    @Override
    public void giveBack() {
        report(false);
    }

    private void report(boolean isUsed) {
        if (isReported.compareAndSet(false, true)) {
            limits.tell(limit.name(), new RateLimiter.Report(id, isUsed));
        }
    }
}
