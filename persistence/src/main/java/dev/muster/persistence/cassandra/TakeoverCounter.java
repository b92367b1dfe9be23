package dev.muster.persistence.cassandra;

import dev.muster.membership.marker.GuardedBy;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This process's view of the counter that a successor raises whenever it closes one of the process's epochs. While the
 * counter stays the same, no epoch has been closed, so one read validates the writes of all entities. Thread safe.
 */
final class TakeoverCounter {
    private final UUID writer;
    private final Supplier<CompletableFuture<Long>> read;
    private final Runnable onLoss;
    private final AtomicLong highestSeen = new AtomicLong();
    private volatile boolean hasGoneBackward;

    @GuardedBy("this")
    private boolean isReading;

    /** The result of the read that starts when the running one has ended; null if no caller waits for it. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Long> nextRead;

    /**
     * Creates the counter of a writer.
     *
     * @param read must complete in bounded time
     * @param onLoss is called once, if the counter goes backward
     */
    TakeoverCounter(UUID writer, Supplier<CompletableFuture<Long>> read, Runnable onLoss) {
        this.onLoss = onLoss;
        this.writer = writer;
        this.read = read;
    }

    UUID writer() {
        return writer;
    }

    /** Returns a value that a quorum of replicas is known to have reached. */
    long highestSeen() {
        return highestSeen.get();
    }

    /** Returns whether the store has lost a raise. A later one may repeat its value, so the counter proves nothing. */
    boolean hasGoneBackward() {
        return hasGoneBackward;
    }

    /** Joins a read that starts after this call. The one that is running may have been answered too early. */
    CompletableFuture<Long> readAfterNow() {
        CompletableFuture<Long> result;
        synchronized (this) {
            result = nextRead == null ? new CompletableFuture<>() : nextRead;
            if (isReading) {
                nextRead = result;
                return result;
            }
            isReading = true;
        }
        startRead(result);
        return result;
    }

    private void startRead(CompletableFuture<Long> result) {
        CompletableFuture<?> unused = read.get().whenComplete((count, failure) -> {
            if (failure == null && count < highestSeen.accumulateAndGet(count, Math::max) && !hasGoneBackward) {
                hasGoneBackward = true;
                onLoss.run();
            }
            CompletableFuture<Long> next = takeNextRead();
            if (next != null) {
                startRead(next);
            }
            if (failure == null) {
                result.complete(count);
            } else {
                result.completeExceptionally(failure);
            }
        });
    }

    private synchronized @Nullable CompletableFuture<Long> takeNextRead() {
        CompletableFuture<Long> next = nextRead;
        nextRead = null;
        isReading = next != null;
        return next;
    }
}
