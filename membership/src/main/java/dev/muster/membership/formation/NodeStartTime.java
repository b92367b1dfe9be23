package dev.muster.membership.formation;

import dev.muster.membership.NodeId;

/**
 * A run and when it began, by two clocks.
 *
 * @param self the run
 * @param startNanos on the monotonic clock that every later instant is of
 * @param startEpochSeconds by the wall clock, in seconds since 1970; only says which of two clusters is older
 */
public record NodeStartTime(NodeId self, long startNanos, long startEpochSeconds) {
    /** What the wall clock says at {@code nowNanos}, if nobody has moved it since. */
    long epochSecondsAt(long nowNanos) {
        return startEpochSeconds + (nowNanos - startNanos) / 1_000_000_000;
    }
}
