package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * Locates the generations of a repeatedly erased persistence id without visiting each of them.
 *
 * <p>A generation ends at a multiple of the generation span, called a boundary here, and the next generation opens the
 * partition for that sequence number. The partitions of all boundaries up to the current generation therefore exist and
 * later ones do not, which permits an exponential search. The results are only shortcuts: for an id that is numbered in
 * any other way they point to an earlier partition, and the caller walks on from there.
 */
final class GenerationSearch {
    private final LongFunction<CompletableFuture<Head>> readHead;
    private final long eventsPerPartition;
    private final long generationSpan;

    GenerationSearch(LongFunction<CompletableFuture<Head>> readHead, long eventsPerPartition, long generationSpan) {
        this.readHead = readHead;
        this.eventsPerPartition = eventsPerPartition;
        this.generationSpan = generationSpan;
    }

    /**
     * Returns the partition that was opened by the entity's most recent erasure, if that lies after
     * {@code fullPartition}. Otherwise returns {@code fullPartition}.
     */
    CompletableFuture<Tail> findPartitionOfLatestErasure(Tail fullPartition) {
        return searchLatestErasureExponentially(
                fullPartition, (fullPartition.highestSequenceNr() - 1) / generationSpan, 1);
    }

    /**
     * Returns the sequence number to which the entity's last erasure at or before {@code sequenceNr} advanced it.
     * Returns 0 if there was no such erasure or it cannot be determined.
     */
    CompletableFuture<Long> findPrecedingErasureSequenceNr(long sequenceNr) {
        long boundary = sequenceNr / generationSpan;
        if (boundary <= 0) {
            return completedFuture(0L);
        }
        long start = boundary * generationSpan;
        return readPartitionAtErasureBoundary(boundary).thenCompose(found -> {
            long openedAt = found.head().openedAt();
            return openedAt == start
                    ? completedFuture(start)
                    : findPrecedingErasureSequenceNr(Math.min(openedAt, start - 1));
        });
    }

    private CompletableFuture<Tail> searchLatestErasureExponentially(Tail best, long existingBoundary, long step) {
        long boundary = existingBoundary + step;
        return readPartitionAtErasureBoundary(boundary)
                .thenCompose(found -> exists(found)
                        ? searchLatestErasureExponentially(found, boundary, step * 2)
                        : searchLatestErasureByBisection(best, existingBoundary, boundary));
    }

    private CompletableFuture<Tail> searchLatestErasureByBisection(
            Tail best, long existingBoundary, long missingBoundary) {
        if (missingBoundary - existingBoundary <= 1) {
            return completedFuture(best);
        }
        long middle = existingBoundary + (missingBoundary - existingBoundary) / 2;
        return readPartitionAtErasureBoundary(middle)
                .thenCompose(found -> exists(found)
                        ? searchLatestErasureByBisection(found, middle, missingBoundary)
                        : searchLatestErasureByBisection(best, existingBoundary, middle));
    }

    private CompletableFuture<Tail> readPartitionAtErasureBoundary(long boundary) {
        if (boundary > Long.MAX_VALUE / generationSpan) {
            return completedFuture(Tail.NEW);
        }
        long number = boundary * generationSpan / eventsPerPartition;
        return readHead.apply(number).thenApply(head -> Tail.of(number, head));
    }

    private static boolean exists(Tail partition) {
        return !partition.head().equals(Head.NONE);
    }
}
