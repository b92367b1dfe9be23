package dev.muster.persistence.view;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the result of a query for a limited time, which counts from when the query was sent. Only a call of
 * {@link #get} sends a query. It does so halfway through that time, so frequent callers never wait. Thread safe.
 */
public final class ExpiringValue<T> {
    private record Query<T>(long sentNanos, CompletableFuture<T> result) {}

    private final long maxAgeNanos;
    private final LongSupplier nanoClock;
    private final Supplier<CompletableFuture<T>> load;

    @GuardedBy("this")
    private @Nullable Query<T> answered;

    @GuardedBy("this")
    private @Nullable Query<T> newest;

    public ExpiringValue(Duration maxAge, LongSupplier nanoClock, Supplier<CompletableFuture<T>> load) {
        this.maxAgeNanos = maxAge.toNanos();
        this.nanoClock = nanoClock;
        this.load = load;
    }

    /** Returns the result of a query that was sent less than the maximum age before this call. */
    public synchronized CompletableFuture<T> get() {
        long nowNanos = nanoClock.getAsLong();
        Query<T> query = newest;
        if (query != null && query.result().isDone() && !query.result().isCompletedExceptionally()) {
            answered = query;
        }
        if (query == null
                || query.result().isCompletedExceptionally()
                || nowNanos - query.sentNanos() >= maxAgeNanos / 2) {
            query = new Query<>(nowNanos, load.get());
            newest = query;
        }
        return answered != null && nowNanos - answered.sentNanos() < maxAgeNanos ? answered.result() : query.result();
    }

    /** Makes the next call of {@link #get} send a query and wait for it. */
    public synchronized void invalidate() {
        answered = null;
        newest = null;
    }
}
