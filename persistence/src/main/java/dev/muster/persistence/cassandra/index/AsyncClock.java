package dev.muster.persistence.cassandra.index;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The time of one node. */
public interface AsyncClock {
    /** That of the machine. */
    AsyncClock SYSTEM = new AsyncClock() {
        @Override
        public long millis() {
            return System.currentTimeMillis();
        }

        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public CompletableFuture<Boolean> completeAfter(Duration delay) {
            return CompletableFuture.supplyAsync(
                    () -> true, CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS));
        }
    };

    /** Since 1970, as far as the node knows: it may be wrong, and jump. */
    long millis();

    /** Since some instant: good for durations. */
    long nanos();

    /** Done no sooner than after a duration. */
    CompletableFuture<Boolean> completeAfter(Duration delay);
}
