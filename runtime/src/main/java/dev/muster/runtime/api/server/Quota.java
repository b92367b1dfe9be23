package dev.muster.runtime.api.server;

import java.util.concurrent.atomic.AtomicLong;

/** A limited amount of something that all connections share, such as bytes of memory. Thread safe. */
final class Quota {
    private final long limit;
    private final AtomicLong used = new AtomicLong();

    Quota(long limit) {
        this.limit = limit;
    }

    /** Takes an amount if it fits. An unused quota grants any amount, so that nothing is too large to ever succeed. */
    boolean tryAcquire(long amount) {
        return fits(used.getAndUpdate(before -> fits(before, amount) ? before + amount : before), amount);
    }

    void release(long amount) {
        used.addAndGet(-amount);
    }

    private boolean fits(long before, long amount) {
        return before == 0 || before + amount <= limit;
    }
}
