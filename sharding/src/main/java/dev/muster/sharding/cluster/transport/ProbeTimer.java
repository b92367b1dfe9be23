package dev.muster.sharding.cluster.transport;

import dev.muster.membership.retry.Repeats;
import dev.muster.membership.wire.Pure;
import java.util.List;
import java.util.Set;

/**
 * Decides when the streams to one node probe for credit without evidence of loss. They share one slow timer, and while
 * an earlier probe is unanswered, one stream probes for all. Time is counted in ticks, so that a pause of this node is
 * not held against the other. Not thread safe.
 */
@Pure
final class ProbeTimer {
    private final Repeats<Wait> repeats = new Repeats<>();
    private long ticks;
    private boolean isProbeUnanswered;

    /** A stream's wait for credit beyond the number of batches that have been acknowledged. */
    record Wait(int stream, long acknowledgedBatches) {}

    /** Advances by one tick, and returns the waits whose streams send a probe. */
    List<Wait> tick(List<Wait> waits, boolean hasCredit) {
        isProbeUnanswered &= !hasCredit;
        if (!repeats.isDue(Set.copyOf(waits), ++ticks * SilenceDetector.TICK.toNanos())) {
            return List.of();
        }
        List<Wait> probed = isProbeUnanswered ? waits.subList(0, 1) : waits;
        isProbeUnanswered = true;
        return probed;
    }
}
