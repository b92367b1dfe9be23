package dev.muster.benchmarks.manynodes;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for conditions, each for at most {@code limit}. */
record Poller(Duration limit) {
    private static final long INTERVAL_MILLIS = 50;

    /**
     * Returns once the condition holds.
     *
     * @param progress describes what is still missing
     * @throws IllegalStateException if the limit has passed
     */
    void await(BooleanSupplier condition, Supplier<String> progress) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new IllegalStateException("Timed out after " + limit.toSeconds() + " s: " + progress.get());
            }
            Thread.sleep(INTERVAL_MILLIS);
        }
    }
}
