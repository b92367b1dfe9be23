package dev.muster.runtime.console;

import dev.muster.runtime.console.ConsoleSnapshotCache.JsonVariants;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a report that queries the cluster, so that its cost does not grow with the number of clients. A query takes
 * seconds while a member is unreachable, so other clients get the previous result instead of waiting. Thread safe.
 */
final class SharedReport {
    static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Supplier<ConsoleSection> query;
    private final LongSupplier nanoTime;
    private final ReentrantLock refreshLock = new ReentrantLock();
    private volatile @Nullable JsonVariants cached;
    private long cachedAtNanos;

    SharedReport(Supplier<ConsoleSection> query, LongSupplier nanoTime) {
        this.query = query;
        this.nanoTime = nanoTime;
    }

    JsonVariants current() {
        JsonVariants previous = cached;
        if (previous == null) {
            refreshLock.lock();
        } else if (!refreshLock.tryLock()) {
            return previous;
        }
        try {
            JsonVariants report = cached;
            if (report == null || nanoTime.getAsLong() - cachedAtNanos >= MAX_AGE_NANOS) {
                report = ConsoleSnapshotCache.serialize(query.get());
                cached = report;
                cachedAtNanos = nanoTime.getAsLong();
            }
            return report;
        } finally {
            refreshLock.unlock();
        }
    }
}
