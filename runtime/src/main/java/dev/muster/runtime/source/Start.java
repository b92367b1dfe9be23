package dev.muster.runtime.source;

import java.time.Instant;

/**
 * Where a source begins to read each partition. The adapter of a log may implement further kinds, such as the offsets
 * of a Kafka consumer group.
 */
public interface Start {
    /** The oldest record that the log still has. */
    Start EARLIEST = Boundary.EARLIEST;

    /** The next record that is appended. */
    Start LATEST = Boundary.LATEST;

    /** Returns the start at the first record whose timestamp is not before a time, or else at the end of the log. */
    static Start at(Instant time) {
        return new Time(time);
    }

    /** An end of a partition. */
    enum Boundary implements Start {
        /** The first record ever appended. Added partitions start here, so they stall if retention has deleted it. */
        ORIGIN,
        EARLIEST,
        LATEST
    }

    /** The result of {@link #at}. */
    record Time(Instant time) implements Start {}
}
