package dev.muster.runtime.api.server;

import java.util.concurrent.atomic.AtomicLong;

/** A limited amount of something that all connections share, such as open watches. Thread safe. */
final class Quota {
    private final long limit;
    private final AtomicLong used = new AtomicLong();

    Quota(long limit) {
        this.limit = limit;
    }

    boolean tryAcquire(long amount) {
        return fits(used.getAndUpdate(before -> fits(before, amount) ? before + amount : before), amount);
    }

    void release(long amount) {
        used.addAndGet(-amount);
    }

    private boolean fits(long before, long amount) {
        return before + amount <= limit;
    }
}
