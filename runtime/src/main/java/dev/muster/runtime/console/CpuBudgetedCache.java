package dev.muster.runtime.console;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a value and refreshes it only as often as a budget of 1/{@value #WALL_TIME_PER_CPU_TIME} of a CPU core allows.
 * An expensive value therefore becomes staler instead of costing more.
 *
 * <p>The budget is a token bucket, so code that is slow only until it is JIT-compiled does not delay refreshes. Each
 * refresh is charged the lower of the last two measured costs, because class loading would otherwise empty the bucket.
 * Not thread safe.
 */
final class CpuBudgetedCache<T> {
    static final int WALL_TIME_PER_CPU_TIME = 1000;

    /** The capacity of the bucket, as the wall-clock time whose budget can accumulate. */
    private static final long MAX_CREDIT_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final Supplier<T> loader;
    private final LongSupplier cpuTimeNanos;
    private @Nullable T value;
    private long lastCostNanos;
    private long nextRefreshNanos;

    /**
     * Creates an empty cache.
     *
     * @param cpuTimeNanos supplies the CPU time that the calling thread has used
     */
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
