package dev.muster.runtime.source;

import java.util.Optional;

/**
 * The progress of one partition of a source.
 *
 * @param position the stored position; the messages of all earlier records are delivered or pending
 * @param lag the number of offsets after the position, or empty if the log has not reported it
 * @param pendingMessages the messages and dead letters that are stored but not yet delivered
 * @param stall why the partition cannot be read, why its next record fails, or which receiver is failing
 * @param isSkippable whether {@link Source#skip} at this position would resolve the stall
 * @param skips how often an operator has skipped a record or a loss in this partition
 */
public record PartitionStatus(
        String partition,
        String position,
        Optional<Long> lag,
        int pendingMessages,
        Optional<String> stall,
        boolean isSkippable,
        long skips) {}
