package dev.muster.crdt.metrics;

/**
 * A snapshot of this node's replication statistics. The counts are cumulative since the node started.
 *
 * @param sentMessages the number of messages passed to the transport
 * @param receivedMessages the number of messages accepted from other nodes
 * @param malformedFrames the number of frames dropped because they could not be decoded
 * @param strayFrames the number of frames dropped because they were addressed to another incarnation of this node or
 *     came from a non-member
 * @param bufferedBytes the number of bytes currently sent but not acknowledged
 */
public record CrdtMetrics(
        long sentMessages, long receivedMessages, long malformedFrames, long strayFrames, long bufferedBytes) {}
