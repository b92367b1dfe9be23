package dev.muster.runtime.web;

import java.util.concurrent.atomic.AtomicInteger;

/** Counts and limits the open streams of one routing table, across all servers that serve it. Thread safe. */
final class StreamLimit {
    /** How far the console may exceed the limit, so that it works while the application has taken every stream. */
    static final int SPARE_FOR_OPERATORS = 32;

    private final AtomicInteger open = new AtomicInteger();
    private volatile int max = 10_000;

    boolean tryAcquire(boolean isForOperators) {
        long limit = (long) max + (isForOperators ? SPARE_FOR_OPERATORS : 0);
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
