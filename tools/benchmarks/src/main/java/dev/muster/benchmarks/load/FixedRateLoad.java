package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import org.HdrHistogram.ConcurrentHistogram;

/**
 * Sends asks at a fixed rate, without waiting for replies, and measures each latency from the time the ask was due. A
 * stall therefore counts against every ask it delays, which avoids coordinated omission.
 */
public final class FixedRateLoad {
    private static final int MAX_IN_FLIGHT = 50_000;
    private static final long SPIN_NANOS = 100_000;
    private static final Duration MAX_LATENCY = Duration.ofMinutes(1);

    private final LongFunction<CompletionStage<?>> askFunction;
    private final ConcurrentHistogram latencies = new ConcurrentHistogram(MAX_LATENCY.toNanos(), 3);
    private final Semaphore inFlightPermits = new Semaphore(MAX_IN_FLIGHT);
    private final LongAdder failed = new LongAdder();

    /** Creates a load that starts each ask by calling the function with the ask's sequence number. */
    public FixedRateLoad(LongFunction<CompletionStage<?>> askFunction) {
        this.askFunction = askFunction;
    }

    /**
     * Sends asks for the given duration, and returns the latency percentiles in microseconds and the number of failed
     * asks.
     */
    public NamedValues run(double asksPerSecond, Duration duration) throws InterruptedException {
        long startNanos = System.nanoTime();
        long asks = (long) (asksPerSecond * duration.toNanos() / 1e9);
        for (long sequence = 0; sequence < asks; sequence++) {
            long dueNanos = startNanos + (long) (sequence * 1e9 / asksPerSecond);
            waitUntil(dueNanos);
            sendAsk(sequence, dueNanos);
        }
        if (!inFlightPermits.tryAcquire(MAX_IN_FLIGHT, MAX_LATENCY.toSeconds(), TimeUnit.SECONDS)) {
            throw new IllegalStateException(
                    "Timed out after " + MAX_LATENCY.toSeconds() + " s waiting for the remaining replies");
        }
        return NamedValues.empty()
                .with("p50", latencies.getValueAtPercentile(50) / 1e3)
                .with("p99", latencies.getValueAtPercentile(99) / 1e3)
                .with("p999", latencies.getValueAtPercentile(99.9) / 1e3)
                .with("most", latencies.getMaxValue() / 1e3)
                .with("failed", failed.sum())
                .with("asks", asks);
    }

    private void sendAsk(long sequence, long dueNanos) throws InterruptedException {
        inFlightPermits.acquire();
        askFunction
                .apply(sequence)
                .whenCompleteAsync(
                        (answer, failure) -> {
                            if (failure != null) {
                                failed.increment();
                            }
                            latencies.recordValue(Math.min(System.nanoTime() - dueNanos, MAX_LATENCY.toNanos()));
                            inFlightPermits.release();
                        },
                        TargetEntity.DIRECT_EXECUTOR);
    }

    /** Returns as soon as possible after {@code System.nanoTime()} has reached the given value. */
    @SuppressWarnings("ThreadPriorityCheck") // yields the processor to the threads that produce the replies
    public static void waitUntil(long dueNanos) {
        for (long remainingNanos = dueNanos - System.nanoTime();
                remainingNanos > 0;
                remainingNanos = dueNanos - System.nanoTime()) {
            if (remainingNanos > SPIN_NANOS) {
                LockSupport.parkNanos(remainingNanos - SPIN_NANOS);
            } else {
                Thread.yield();
            }
        }
    }
}
