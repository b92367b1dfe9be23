package dev.muster.benchmarks.workflows;

import java.util.concurrent.atomic.LongAdder;

/** The service that every step calls. It returns at once, and keeps totals by which a round is checked. Thread safe. */
final class CountingService {
    private final LongAdder calls = new LongAdder();
    private final LongAdder sumOfResults = new LongAdder();

    int increment(int value) {
        calls.increment();
        sumOfResults.add(value + 1L);
        return value + 1;
    }

    /**
     * Checks that the calls since the last check are those of the given workflows, with each step run once on the
     * result of the step before it.
     */
    void requireCallsOf(long workflows, int steps) {
        long actualCalls = calls.sumThenReset();
        long actualSum = sumOfResults.sumThenReset();
        long expectedSum = workflows * steps * (steps + 1) / 2;
        if (actualCalls != workflows * steps || actualSum != expectedSum) {
            throw new IllegalStateException(
                    "%d workflows of %d steps made %d calls whose results add up to %d, but should add up to %d"
                            .formatted(workflows, steps, actualCalls, actualSum, expectedSum));
        }
    }
}
