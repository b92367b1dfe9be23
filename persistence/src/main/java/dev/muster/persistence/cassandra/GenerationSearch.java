package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.persistence.cassandra.FencedLog.Head;
import dev.muster.persistence.cassandra.FencedLog.Tail;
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

    /** Returns the partition of the last boundary after a full partition, or that partition if there is none. */
    CompletableFuture<Tail> findLastBoundaryAfter(Tail fullPartition) {
        return searchExponentially(fullPartition, (fullPartition.highestSequenceNr() - 1) / generationSpan, 1);
    }

    /**
     * Returns the boundary that precedes the generation which contains, or would contain, the event after
     * {@code sequenceNr}. Returns 0 if it is unknown.
     */
    CompletableFuture<Long> findGenerationStart(long sequenceNr) {
        long boundary = sequenceNr / generationSpan;
        if (boundary <= 0) {
            return completedFuture(0L);
        }
        long start = boundary * generationSpan;
        return readBoundaryPartition(boundary).thenCompose(found -> {
            long openedAt = found.head().openedAt();
            return openedAt == start ? completedFuture(start) : findGenerationStart(Math.min(openedAt, start - 1));
        });
    }

    private CompletableFuture<Tail> searchExponentially(Tail best, long existingBoundary, long step) {
        long boundary = existingBoundary + step;
        return readBoundaryPartition(boundary)
                .thenCompose(found -> exists(found)
                        ? searchExponentially(found, boundary, step * 2)
                        : searchBinary(best, existingBoundary, boundary));
    }

    private CompletableFuture<Tail> searchBinary(Tail best, long existingBoundary, long missingBoundary) {
        if (missingBoundary - existingBoundary <= 1) {
            return completedFuture(best);
        }
        long middle = existingBoundary + (missingBoundary - existingBoundary) / 2;
        return readBoundaryPartition(middle)
                .thenCompose(found -> exists(found)
                        ? searchBinary(found, middle, missingBoundary)
                        : searchBinary(best, existingBoundary, middle));
    }

    private CompletableFuture<Tail> readBoundaryPartition(long boundary) {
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
