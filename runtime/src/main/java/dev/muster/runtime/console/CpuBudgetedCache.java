package dev.muster.runtime.console;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A value whose making takes one part in {@value #WALL_TIME_PER_CPU_TIME} of a core at most: what is expensive gets older, and costs no more. It is a token bucket,
 * so code that is slow only until it is compiled holds nothing up. Of the last two costs the lower counts, as loading classes would empty the
 * bucket. Not thread safe.
 */
final class CpuBudgetedCache<T> {
    static final int WALL_TIME_PER_CPU_TIME = 1000;

    /** The share of so much time can be saved up. */
    private static final long MAX_CREDIT_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final Supplier<T> loader;
    private final LongSupplier cpuTimeNanos;
    private @Nullable T value;
    private long lastCostNanos;
    private long nextRefreshNanos;

    /** @param cpuTimeNanos the processor time of the calling thread */
    CpuBudgetedCache(Supplier<T> loader, LongSupplier cpuTimeNanos) {
        this.loader = loader;
        this.cpuTimeNanos = cpuTimeNanos;
    }

    T get(long nowNanos) {
        if (value == null || nowNanos - nextRefreshNanos >= 0) {
            long creditNanos =
                    value == null ? MAX_CREDIT_NANOS : Math.min(MAX_CREDIT_NANOS, nowNanos - nextRefreshNanos);
            long beforeNanos = cpuTimeNanos.getAsLong();
            value = loader.get();
            long costNanos = cpuTimeNanos.getAsLong() - beforeNanos;
            nextRefreshNanos = nowNanos - creditNanos + WALL_TIME_PER_CPU_TIME * Math.min(costNanos, lastCostNanos);
            lastCostNanos = costNanos;
        }
        return value;
    }
}
