package dev.muster.runtime.source;

import java.util.List;
import java.util.Optional;

/**
 * The progress of a source in the whole cluster.
 *
 * @param failure why the source cannot list the log's partitions or resolve its start
 * @param partitions the partitions that the source has found. One that did not reply has an empty position and a stall
 */
public record SourceStatus(boolean isPaused, Optional<String> failure, List<PartitionStatus> partitions) {
    public SourceStatus {
        partitions = List.copyOf(partitions);
    }

    /** Returns whether every record that the log had at the time of the query has been delivered. */
    public boolean isCaughtUp() {
        return failure.isEmpty()
                && !partitions.isEmpty()
                && partitions.stream()
                        .allMatch(each -> each.lag().equals(Optional.of(0L))
                                && each.pendingMessages() == 0
                                && each.stall().isEmpty());
    }
}
