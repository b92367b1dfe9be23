package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.Words;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import org.HdrHistogram.ConcurrentHistogram;

/**
 * Asks at a fixed rate, whatever the answers do, and measures from the moment at which each ask was due: so a stall counts
 * for every ask that it delays, which a sender that waits for answers would hide (coordinated omission).
 */
public final class Pace {
    private static final int MOST_UNDER_WAY = 50_000;
    private static final long SPIN_NANOS = 100_000;
    private static final Duration LONGEST = Duration.ofMinutes(1);

    private final LongFunction<CompletionStage<?>> ask;
    private final ConcurrentHistogram delays = new ConcurrentHistogram(LONGEST.toNanos(), 3);
    private final Semaphore underWay = new Semaphore(MOST_UNDER_WAY);
    private final LongAdder failed = new LongAdder();

    /** Begins an ask with {@code ask}, which gets its number. */
    public Pace(LongFunction<CompletionStage<?>> ask) {
        this.ask = ask;
    }

    /** Asks {@code rate} times a second for {@code length}, and says what the delays were, in microseconds, and how many asks failed. */
    public Words run(double rate, Duration length) throws InterruptedException {
        long beginNanos = System.nanoTime();
        long asks = (long) (rate * length.toNanos() / 1e9);
        for (long number = 0; number < asks; number++) {
            long dueNanos = beginNanos + (long) (number * 1e9 / rate);
            awaitNanos(dueNanos);
            ask(number, dueNanos);
        }
        if (!underWay.tryAcquire(MOST_UNDER_WAY, LONGEST.toSeconds(), TimeUnit.SECONDS)) {
            throw new IllegalStateException("answers are missing after " + LONGEST.toSeconds() + " s");
        }
        return Words.none()
                .with("p50", delays.getValueAtPercentile(50) / 1e3)
                .with("p99", delays.getValueAtPercentile(99) / 1e3)
                .with("p999", delays.getValueAtPercentile(99.9) / 1e3)
                .with("most", delays.getMaxValue() / 1e3)
                .with("failed", failed.sum())
                .with("asks", asks);
    }

    private void ask(long number, long dueNanos) throws InterruptedException {
        underWay.acquire();
        ask.apply(number)
                .whenCompleteAsync(
                        (answer, failure) -> {
                            if (failure != null) {
                                failed.increment();
                            }
                            delays.recordValue(Math.min(System.nanoTime() - dueNanos, LONGEST.toNanos()));
                            underWay.release();
                        },
                        Target.DIRECT);
    }

    @SuppressWarnings("ThreadPriorityCheck") // whoever has to answer needs the processor
    private static void awaitNanos(long dueNanos) {
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            if (left > SPIN_NANOS) {
                LockSupport.parkNanos(left - SPIN_NANOS);
            } else {
                Thread.yield();
            }
        }
    }
}
