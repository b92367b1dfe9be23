package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.Head.EpochState;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Writes the events of one epoch without a conditional update: it inserts the rows, and then checks that the epoch is
 * still open. {@link Epochs} is the other side of this protocol. Calls must not overlap.
 *
 * <p>The check normally reads only the process's {@link TakeoverCounter}. A successor marks the epoch, raises the
 * counter above every value that was stored before the mark, and only then reads the rows. So if this writer has found
 * no mark after it saw some value, and the counter still has that value, then no successor has read the rows yet.
 */
final class ProvisionalWriter {
    private final PartitionStore partitions;
    private final TakeoverCounter takeovers;
    private final Runnable onUnknownOutcome;

    /** A value of the counter after which the epoch is known to have been open. */
    private volatile long checkedAt;

    /** Must be called before the conditional update that starts the epoch is sent. */
    ProvisionalWriter(PartitionStore partitions, TakeoverCounter takeovers, Runnable onUnknownOutcome) {
        this.partitions = partitions;
        this.takeovers = takeovers;
        this.onUnknownOutcome = onUnknownOutcome;
        this.checkedAt = takeovers.highestSeen();
    }

    UUID id() {
        return takeovers.writer();
    }

    /**
     * Stores a write, and completes with empty if it is final. If the epoch has ended, it completes with a later head,
     * whose seals show whether the write counts. Fails with {@link UnknownOutcomeException} unless no row was stored.
     */
    CompletableFuture<Optional<Head>> write(PartitionKey partition, long epoch, List<SerializedEvent> events) {
        return insert(partition, epoch, events, FencedLog.MAX_RETRIES)
                .thenCompose(inserted -> validate(partition, epoch, FencedLog.MAX_RETRIES));
    }

    private CompletableFuture<Boolean> insert(
            PartitionKey partition, long epoch, List<SerializedEvent> events, int retriesLeft) {
        return partitions.insertProvisionalOrFail(partition, epoch, events).exceptionallyCompose(failure -> {
            if (retriesLeft == 0 || !(PluginFutures.unwrap(failure) instanceof UnknownOutcomeException unknown)) {
                return failedFuture(failure);
            }
            onUnknownOutcome.run();
            return insert(partition, epoch, events, retriesLeft - 1)
                    .exceptionallyCompose(again -> failedFuture(unknown));
        });
    }

    private CompletableFuture<Optional<Head>> validate(PartitionKey partition, long epoch, int retriesLeft) {
        long checked = checkedAt;
        CompletableFuture<Boolean> isCounterUnchanged = takeovers.highestSeen() == checked
                        && !takeovers.hasGoneBackward()
                ? takeovers
                        .readAfterNow()
                        .handle((count, failure) -> failure == null && count == checked && !takeovers.hasGoneBackward())
                : completedFuture(false);
        return isCounterUnchanged.thenCompose(isUnchanged ->
                isUnchanged ? completedFuture(Optional.empty()) : checkMark(partition, epoch, retriesLeft));
    }

    private CompletableFuture<Optional<Head>> checkMark(PartitionKey partition, long epoch, int retriesLeft) {
        long seenBeforeRead = takeovers.highestSeen();
        return partitions
                .readHead(partition)
                .thenCompose(head -> {
                    if (head.epoch() != epoch || head.state() != EpochState.OPEN) {
                        return new Epochs(partitions)
                                .awaitSeal(partition, epoch)
                                .thenApply(Optional::of);
                    }
                    checkedAt = seenBeforeRead;
                    return completedFuture(Optional.<Head>empty());
                })
                .exceptionallyCompose(failure -> retriesLeft > 0
                        ? checkMark(partition, epoch, retriesLeft - 1)
                        : failedFuture(new UnknownOutcomeException(
                                "a write to [" + partition.persistenceId() + "]", PluginFutures.unwrap(failure))));
    }
}
