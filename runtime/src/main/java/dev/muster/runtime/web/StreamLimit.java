package dev.muster.runtime.web;

import dev.muster.runtime.http.Quota;

/** Counts and limits the open streams of one routing table, across all servers that serve it. Thread safe. */
final class StreamLimit {
    /** How far the console may exceed the limit, so that it works while the application has taken every stream. */
    static final int SPARE_FOR_OPERATORS = 32;

    private final Quota open = new Quota();
    private volatile int max = 10_000;

    boolean tryAcquire(boolean isForOperators) {
        return open.tryAcquire((long) max + (isForOperators ? SPARE_FOR_OPERATORS : 0));
    }

    void release() {
        open.release();
    }

    int open() {
        return open.used();
    }

    int max() {
        return max;
    }

    void setMax(int newMax) {
        max = newMax;
    }
}
