package dev.muster.runtime.web;

import java.util.concurrent.atomic.AtomicInteger;

/** Counts and limits the open streams of one routing table, across all servers that serve it. Thread safe. */
final class StreamLimit {
    private final AtomicInteger open = new AtomicInteger();
    private volatile int max = 10_000;

    boolean tryAcquire() {
        int limit = max;
        return open.getAndUpdate(count -> count < limit ? count + 1 : count) < limit;
    }

    void release() {
        open.decrementAndGet();
    }

    int open() {
        return open.get();
    }

    void setMax(int newMax) {
        max = newMax;
    }
}
