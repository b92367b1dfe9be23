package dev.muster.runtime.source;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * One node's connection to a {@link PartitionedLog}. It must be thread safe, and only {@link #close} may block. Every
 * stage must fail within about a minute if the log is unreachable. The source shows the failure and retries.
 *
 * <p>A <em>position</em> is short text without spaces that denotes a place between two records. Muster stores it and
 * shows it to operators, but never parses it. It must contain enough to detect a truncated or recreated log.
 */
public interface LogReader extends AutoCloseable {
    /** Returns the names of the current partitions, or fails if the log does not exist. */
    CompletionStage<List<String>> partitions();

    /** Returns the position of a start in a partition, or fails if that start is unknown or ambiguous. */
    CompletionStage<String> resolve(String partition, Start start);

    /**
     * Reads the records after a position. The stage completes as soon as there is a record or the position has advanced.
     * Until then it may stay incomplete for as long as the log is reachable, or complete with an empty batch after a
     * second or more. A later read of the same partition replaces this one, whose result is then ignored.
     *
     * @param maxBytes limits the sum of {@link LogRecord#size}, but a larger first record is returned alone
     * @return a stage that fails with {@link PositionLost} if the log no longer continues at the position
     */
    CompletionStage<LogBatch> read(String partition, String position, int maxRecords, int maxBytes);

    /**
     * Returns the number of offsets from a position to the end of its partition, or fails if the position belongs to
     * another log. It may run during a read.
     */
    CompletionStage<Long> lag(String partition, String position);

    /** Reports a position that Muster has stored, so that the log's own tools can show the lag. */
    default void onStored(String partition, String position) {}

    /** Ends the read of a partition and frees its buffers, because it has been paused or has left this node. */
    default void release(String partition) {}

    @Override
    void close();
}
