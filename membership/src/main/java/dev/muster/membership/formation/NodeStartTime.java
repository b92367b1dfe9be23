package dev.muster.membership.formation;

import dev.muster.membership.NodeId;

/**
 * A node and its start time on both the monotonic clock and the wall clock.
 *
 * @param self the id of the node
 * @param startNanos the start time on the monotonic clock that all later timestamps use
 * @param startEpochSeconds the start time on the wall clock, used only to determine which of two clusters is older
 */
public record NodeStartTime(NodeId self, long startNanos, long startEpochSeconds) {
    /**
     * Returns the wall-clock time at {@code nowNanos}, assuming that the clock has not been adjusted since the start.
     */
    long epochSecondsAt(long nowNanos) {
        return startEpochSeconds + (nowNanos - startNanos) / 1_000_000_000;
    }
}
