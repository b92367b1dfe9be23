package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import java.time.Duration;

/**
 * The limits of the protocol. Simulations scale them down, so that small amounts of data reach them.
 *
 * @param messageBytes a message exceeds this size by at most one write and its replacement, so it fits in a frame
 * @param contextRuns the number of runs that a causal context may have in a message
 * @param removalRecords the number of records of removals that a node keeps for members that lack them
 * @param takeoverDelay how long the counters of a departed replica stay as they are
 */
record ReplicationLimits(int messageBytes, int contextRuns, int removalRecords, Duration takeoverDelay) {
    private static final int MESSAGE_BYTES = 128 << 10;
    private static final int CONTEXT_RUNS = 8192;
    /** The approximate memory footprint of one replacement record. */
    private static final int RECORD_BYTES = 256;

    private static final int TAKEOVER_DELAY_INTERVALS = 600;

    static ReplicationLimits of(CrdtSettings settings) {
        return new ReplicationLimits(
                MESSAGE_BYTES,
                CONTEXT_RUNS,
                settings.bufferBytes() / RECORD_BYTES,
                settings.digestInterval().multipliedBy(TAKEOVER_DELAY_INTERVALS));
    }

    ReplicationLimits withTakeoverDelay(Duration delay) {
        return new ReplicationLimits(messageBytes, contextRuns, removalRecords, delay);
    }
}
