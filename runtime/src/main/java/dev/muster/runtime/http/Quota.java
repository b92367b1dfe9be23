package dev.muster.runtime.http;

import java.util.concurrent.atomic.AtomicInteger;

/** Counts something that clients share, such as connections or open streams. Thread safe. */
public final class Quota {
    private final AtomicInteger used = new AtomicInteger();

    /** Takes one place, unless {@code limit} places are taken. */
    public boolean tryAcquire(long limit) {
        return used.getAndUpdate(count -> count < limit ? count + 1 : count) < limit;
    }

    public void release() {
        used.decrementAndGet();
    }

    public int used() {
        return used.get();
    }
}
