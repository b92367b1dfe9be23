package dev.muster.benchmarks.watch;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The subscribers of one channel. Each counts its own deliveries, so that counting causes no contention between them.
 * Thread safe, if each subscriber is called by one thread at a time.
 */
final class Audience {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final List<Subscriber> subscribers;
    private final long intervalNanos;
    private final @Nullable Histogram latencies;

    /**
     * Creates the subscribers.
     *
     * @param intervalNanos the time between two ticks if their latencies are to be recorded, and 0 otherwise
     */
    Audience(int size, long intervalNanos) {
        this.subscribers = Stream.generate(Subscriber::new).limit(size).toList();
        this.intervalNanos = intervalNanos;
        this.latencies = intervalNanos == 0 ? null : new ConcurrentHistogram(3);
    }

    List<Consumer<Tick>> subscribers() {
        return List.copyOf(subscribers);
    }

    /** Waits until every subscriber has the tick with this number or a later one, and returns false on a timeout. */
    boolean await(long sequence, Duration timeout) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        for (Subscriber subscriber : subscribers) {
            while (subscriber.latest < sequence) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    return false;
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
        return true;
    }

    /**
     * Waits like {@link #await}, and returns the number of deliveries so far, the longest time that a subscriber waited
     * for its latest tick, and any latency percentiles. Times are in milliseconds.
     *
     * @throws IllegalStateException on a timeout, or if a subscriber got a tick twice or out of order
     */
    NamedValues awaitReport(long sequence, Duration timeout) {
        if (!await(sequence, timeout)) {
            long behind = subscribers.stream()
                    .filter(subscriber -> subscriber.latest < sequence)
                    .count();
            throw new IllegalStateException(behind + " of " + subscribers.size() + " subscribers did not get update "
                    + sequence + " within " + timeout.toSeconds() + " s");
        }
        long deliveries = 0;
        long slowestNanos = 0;
        for (Subscriber subscriber : subscribers) {
            if (subscriber.isOutOfOrder) {
                throw new IllegalStateException("A subscriber got an update twice or out of order");
            }
            deliveries += subscriber.deliveries;
            slowestNanos = Math.max(slowestNanos, subscriber.latestDelayNanos);
        }
        NamedValues report = NamedValues.empty().with("deliveries", deliveries).with("slowest", slowestNanos / 1e6);
        return latencies == null
                ? report
                : report.with("p50", latencies.getValueAtPercentile(50) / 1e6)
                        .with("p99", latencies.getValueAtPercentile(99) / 1e6)
                        .with("max", latencies.getMaxValue() / 1e6);
    }

    private final class Subscriber implements Consumer<Tick> {
        /** Is written last, which publishes the other fields. */
        private volatile long latest = -1;

        private volatile boolean isOutOfOrder;
        private int deliveries;
        private long latestDelayNanos;

        @Override
        public void accept(Tick tick) {
            long previous = latest;
            if (tick.sequence() == 0 && previous <= 0) {
                latest = 0;
            } else if (tick.sequence() <= previous) {
                isOutOfOrder = true;
            } else {
                deliveries++;
                latestDelayNanos = System.nanoTime() - tick.dueNanos();
                if (latencies != null) {
                    // A watch skips values. A skipped tick counts as having arrived with the one that replaced it.
                    for (long skipped = 0; skipped < tick.sequence() - previous; skipped++) {
                        latencies.recordValue(latestDelayNanos + skipped * intervalNanos);
                    }
                }
                latest = tick.sequence();
            }
        }
    }
}
