package dev.muster.crdt.metrics;

/**
 * A snapshot of this node's statistics about the hand-overs of stopped nodes, cumulative since it started.
 *
 * @param merged the number of hand-overs that this node has merged
 * @param lostWrites the number of writes that it could not hand over, or that reached it too late
 */
public record HandOverMetrics(long merged, long lostWrites) {}
