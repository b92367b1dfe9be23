package dev.muster.benchmarks.overload;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * The work of every handler. It computes instead of sleeping, because Muster adds threads for handlers that sleep, so
 * many sleeping entities would have no fixed capacity. Thread safe.
 */
final class Computation {
    /** The generation of a request that causes no work. */
    static final int NO_WORK = -1;

    /** About 10 ms on a current processor. The steps depend on each other, so the compiler cannot shorten them. */
    private static final int STEPS = 5_000_000;

    private final AtomicInteger generation = new AtomicInteger();

    /** Returns the number that a request must carry to cause work. */
    int generation() {
        return generation.get();
    }

    /** Makes all requests sent so far cost nothing, so that a backlog of minutes does not delay the next load. */
    void discardBacklog() {
        generation.incrementAndGet();
    }

    long run(int requestGeneration) {
        long value = 1;
        if (requestGeneration == generation.get()) {
            for (int step = 0; step < STEPS; step++) {
                value ^= value << 13;
                value ^= value >>> 7;
                value ^= value << 17;
            }
        }
        return value;
    }
}
