package dev.muster.persistence.cassandra.index;

import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A source of wall-clock time, monotonic time and asynchronous delays. */
public interface AsyncClock {
    /** Returns the clock of this machine. */
    static AsyncClock system(NodeThreads threads) {
        return new AsyncClock() {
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
                return threads.completeOnTimeout(new CompletableFuture<>(), true, delay);
            }
        };
    }

    /** Returns the wall-clock time in epoch milliseconds. It may be wrong and may jump. */
    long millis();

    /** Returns monotonic time in nanoseconds, for measuring durations. */
    long nanos();

    /** Returns a future that completes no sooner than {@code delay} from now. */
    CompletableFuture<Boolean> completeAfter(Duration delay);
}
