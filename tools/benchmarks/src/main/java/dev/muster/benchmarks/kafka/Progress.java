package dev.muster.benchmarks.kafka;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.HdrHistogram.Histogram;

/** Counts what a subject has finished. A round lasts from its first item to its last, so no start-up counts. Thread safe. */
final class Progress {
    static final Progress PAYMENTS = new Progress();
    static final Progress PUBLISHED = new Progress();

    private static final Duration MAX_SILENCE = Duration.ofMinutes(1);

    private final Histogram latencyMicros = new Histogram(3);
    private long count;
    private long target = Long.MAX_VALUE;
    private long misplaced;
    private long firstNanos;
    private long lastNanos;

    static long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    /** Counts a payment that its account has stored as its event number {@code position}. */
    synchronized void add(Payment payment, long position) {
        misplaced += payment.number() == position ? 0 : 1;
        latencyMicros.recordValue(Math.max(0, nowMicros() - payment.sentMicros()));
        lastNanos = System.nanoTime();
        firstNanos = count++ == 0 ? lastNanos : firstNanos;
        if (count == target) {
            notifyAll();
        }
    }

    /** Waits for the items of a round, and returns its figures. Fails if one was repeated or out of order. */
    synchronized NamedValues finishRound(long items) throws InterruptedException {
        target = items;
        while (count < items) {
            long earlier = count;
            wait(MAX_SILENCE.toMillis());
            if (count == earlier) {
                throw new IllegalStateException("Stalled after " + count + " of " + items + " items");
            }
        }
        if (misplaced > 0) {
            throw new IllegalStateException(misplaced + " payments were repeated or out of order");
        }
        NamedValues figures = NamedValues.empty()
                .with("rate", (items - 1) * 1e9 / Math.max(1, lastNanos - firstNanos))
                .with("p50", latencyMicros.getValueAtPercentile(50) / 1e3)
                .with("p99", latencyMicros.getValueAtPercentile(99) / 1e3);
        count = 0;
        target = Long.MAX_VALUE;
        latencyMicros.reset();
        return figures;
    }
}
