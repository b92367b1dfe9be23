package dev.muster.entities.journal;

import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Lets a burst of writes wait on this node, before their timeouts start, instead of in a store that drops what it
 * cannot serve in time. The number in flight follows the store's latency. Each entity has one write at a time, which
 * bounds the queue. Thread safe.
 */
final class WritePacer {
    /** Half of the time after which a stock Cassandra server gives up on a write. */
    private static final long SLOW_NANOS = Duration.ofSeconds(1).toNanos();

    private static final int MIN_LIMIT = 32;

    private final int maxLimit;
    private final LongSupplier nanoClock;
    private final Executor executor;

    @GuardedBy("this")
    private final Queue<CompletableFuture<Boolean>> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private double limit;

    @GuardedBy("this")
    private int inFlight;

    WritePacer(int maxLimit, LongSupplier nanoClock, Executor executor) {
        this.maxLimit = Math.max(1, maxLimit);
        this.nanoClock = nanoClock;
        this.executor = executor;
        this.limit = Math.min(this.maxLimit, 2 * MIN_LIMIT);
    }

    /** Starts a write when it is its turn, unless its entity has stopped while it was waiting. */
    <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> write, BooleanSupplier isAbandoned) {
        if (maxLimit == Integer.MAX_VALUE) {
            return write.get();
        }
        return awaitTurn().thenCompose(hasWaited -> {
            long startNanos = nanoClock.getAsLong();
            return CompletableFuture.completedFuture(hasWaited && isAbandoned.getAsBoolean())
                    .thenCompose(isSkipped -> isSkipped
                            ? CompletableFuture.<T>failedFuture(new CancellationException("the entity has stopped"))
                            : write.get())
                    .whenComplete((result, failure) -> onEnded(nanoClock.getAsLong() - startNanos, failure == null));
        });
    }

    private synchronized CompletableFuture<Boolean> awaitTurn() {
        if (waiting.isEmpty() && inFlight + 1 <= limit) {
            inFlight++;
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        waiting.add(turn);
        return turn;
    }

    /** The limit grows slowly, because a write shows the effect of a higher one only when it ends. */
    private synchronized void onEnded(long nanos, boolean isSuccess) {
        if (nanos > SLOW_NANOS) {
            limit = Math.max(Math.min(maxLimit, MIN_LIMIT), limit - 0.5);
        } else if (isSuccess && !waiting.isEmpty()) {
            limit = Math.min(maxLimit, limit + 0.125);
        }
        for (inFlight--; inFlight + 1 <= limit && !waiting.isEmpty(); inFlight++) {
            CompletableFuture<Boolean> turn = waiting.remove();
            executor.execute(() -> turn.complete(true));
        }
    }
}
