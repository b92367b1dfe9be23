package dev.muster.sharding.cluster.transport;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/**
 * Decides when a node that owes credit counts as silent. Requests then wait at the sender, because those that are sent
 * to a failed node have an unknown outcome. A wrong verdict only delays them until the next credit.
 *
 * <p>The waits grow with the time that the node usually takes, which is the round trip plus the receiver's delay of
 * credit. Time is counted in ticks, so that a pause of this node is not held against the other.
 *
 * <p>Not thread safe.
 */
@Pure
final class SilenceDetector {
    static final Duration TICK = Duration.ofMillis(100);

    /** The first tick comes at any time after a batch, so this is at least 300 ms. */
    private static final int MIN_TICKS_BEFORE_PROBE = 4;

    private static final int MIN_TICKS_BEFORE_SILENCE = 6;
    private static final int MIN_TICKS_BETWEEN_PROBES = 2;
    private static final int MAX_TICKS_BETWEEN_PROBES = 30;

    /** For this many ticks of silence, probes keep their full rate, which covers a connection that is reset. */
    private static final int EAGER_TICKS = 4;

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

    /** Returns how long a stream waits for credit before it requests some. */
    int ticksBeforeProbe() {
        return Math.max(MIN_TICKS_BEFORE_PROBE, (int) usualTicks + 1);
    }

    /**
     * Returns how long a stream waits between two requests for credit. Silent nodes share the rate of one, because many
     * are silent only when they have lost their leases, and then need their CPU time to renew them.
     */
    int ticksBetweenProbes(int silentNodes) {
        return !isLongSilent()
                ? MIN_TICKS_BETWEEN_PROBES
                : Math.min(MAX_TICKS_BETWEEN_PROBES, MIN_TICKS_BETWEEN_PROBES * Math.max(1, silentNodes));
    }

    boolean isLongSilent() {
        return waitedTicks >= ticksBeforeSilence() + EAGER_TICKS;
    }

    private int ticksBeforeSilence() {
        return Math.max(MIN_TICKS_BEFORE_SILENCE, (int) (2 * usualTicks));
    }
}
