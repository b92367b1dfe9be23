package dev.muster.runtime.console;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A value whose making takes one part in {@value #REST} of a core at most: what is expensive gets older, and costs no more. It is a token bucket,
 * so code that is slow only until it is compiled holds nothing up. Of the last two costs the lower counts, as loading classes would empty the
 * bucket. Not thread safe.
 */
final class Paced<T> {
    static final int REST = 1000;

    /** The share of so much time can be saved up. */
    private static final long SAVED_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final Supplier<T> make;
    private final LongSupplier workNanos;
    private @Nullable T value;
    private long lastCostNanos;
    private long dueNanos;

    /** @param workNanos the processor time of the calling thread */
    Paced(Supplier<T> make, LongSupplier workNanos) {
        this.make = make;
        this.workNanos = workNanos;
    }

    T get(long nowNanos) {
        if (value == null || nowNanos - dueNanos >= 0) {
            long savedNanos = value == null ? SAVED_NANOS : Math.min(SAVED_NANOS, nowNanos - dueNanos);
            long beforeNanos = workNanos.getAsLong();
            value = make.get();
            long costNanos = workNanos.getAsLong() - beforeNanos;
            dueNanos = nowNanos - savedNanos + REST * Math.min(costNanos, lastCostNanos);
            lastCostNanos = costNanos;
        }
        return value;
    }
}
