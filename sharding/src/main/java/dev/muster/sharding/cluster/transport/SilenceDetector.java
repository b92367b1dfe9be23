package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides when a node that owes credit counts as silent. Requests then wait at the sender, because those that are sent
 * to a failed node have an unknown outcome. A wrong verdict only delays them until the next credit.
 *
 * <p>The wait grows with the time that the node usually takes, which is the round trip plus the receiver's delay of
 * credit. Time is counted in ticks, so that a pause of this node is not held against the other.
 *
 * <p>Not thread safe.
 */
@Pure
final class SilenceDetector {
    static final Duration TICK = Duration.ofMillis(100);

    private static final int MIN_TICKS_BEFORE_SILENCE = 6;
    private static final double SMOOTHING = 0.25;

    private int waitedTicks;
    private double usualTicks;

    /**
     * Advances by one tick, and returns whether the node is silent.
     *
     * @param isWaiting whether any batch is unacknowledged
     * @param hasCredit whether any credit has arrived since the previous tick
     */
    boolean tick(boolean isWaiting, boolean hasCredit) {
        if (hasCredit) {
            usualTicks += SMOOTHING * (Math.min(waitedTicks, ticksBeforeSilence()) - usualTicks);
        }
        waitedTicks = isWaiting && !hasCredit ? waitedTicks + 1 : 0;
        return waitedTicks >= ticksBeforeSilence();
    }

    private int ticksBeforeSilence() {
        return Math.max(MIN_TICKS_BEFORE_SILENCE, (int) (2 * usualTicks));
    }
}
