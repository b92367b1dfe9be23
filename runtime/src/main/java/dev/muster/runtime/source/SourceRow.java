package dev.muster.runtime.source;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One source in the response of {@code /muster/sources}.
 *
 * @param lag the sum of the partitions' lags, or null unless all of them are known
 * @param problems what needs attention, without user data
 */
record SourceRow(
        String name,
        boolean paused,
        @Nullable Long lag,
        @Nullable String failure,
        List<String> problems,
        List<Partition> partitions) {

    /** The JSON form of a {@link PartitionStatus}. The position is empty if the partition did not answer. */
    record Partition(
            String partition,
            String position,
            @Nullable Long lag,
            int pendingMessages,
            @Nullable String stall,
            boolean skippable,
            long skips) {}

    static SourceRow of(String name, SourceStatus status) {
        List<Partition> partitions = new ArrayList<>();
        Long lag = status.partitions().isEmpty() ? null : 0L;
        int silent = 0;
        int stalled = 0;
        for (PartitionStatus each : status.partitions()) {
            partitions.add(new Partition(
                    each.partition(),
                    each.position(),
                    each.lag().orElse(null),
                    each.pendingMessages(),
                    each.stall().orElse(null),
                    each.isSkippable(),
                    each.skips()));
            lag = lag == null || each.lag().isEmpty() ? null : lag + each.lag().get();
            if (each.position().isEmpty()) {
                silent++;
            } else if (each.stall().isPresent()) {
                stalled++;
            }
        }
        List<String> problems = new ArrayList<>();
        status.failure().ifPresent(failure -> problems.add("cannot find its partitions or their start"));
        if (stalled > 0) {
            problems.add("is stalled in " + stalled + " of " + partitions.size() + " partitions");
        }
        if (silent > 0) {
            problems.add("has no answer from " + silent + " of " + partitions.size() + " partitions");
        }
        return new SourceRow(name, status.isPaused(), lag, status.failure().orElse(null), problems, partitions);
    }

    static SourceRow unanswered(String name, String failure) {
        return new SourceRow(name, false, null, failure, List.of("did not answer"), List.of());
    }
}
