package dev.muster.membership.phi;

import dev.muster.membership.wire.Pure;

/**
 * Estimates the probability that a ping or its ack is lost although the peer is alive.
 *
 * <p>The estimate is an exponentially weighted moving average that starts at 1% and has a gain of 0.01. The lower bound
 * of 0.1% keeps a single unanswered ping from adding more than 3 to the suspicion level, and the upper bound of 50%
 * ensures that it always adds something.
 *
 * <p>Report a loss only if the peer is known to have been alive, because it answered a later ping or an indirect probe.
 * Counting the unanswered pings of a dead peer would make its failure look like a lossy network. Not thread safe.
 */
@Pure
public final class LossRate {
    private static final double INITIAL_PROBABILITY = 0.01;
    private static final double GAIN = 0.01;
    private static final double MIN_PROBABILITY = 0.001;
    private static final double MAX_PROBABILITY = 0.5;

    private double average = INITIAL_PROBABILITY;

    /** Creates an estimate of 1%. */
    public LossRate() {}

    /** Records a ping that was acknowledged. */
    public void recordAck() {
        average -= GAIN * average;
    }

    /** Records an unanswered ping to a peer that has since been shown to be alive. */
    public void recordLoss() {
        average += GAIN * (1 - average);
    }

    /** Returns the loss probability, between 0.001 and 0.5. */
    public double probability() {
        return Math.max(MIN_PROBABILITY, Math.min(MAX_PROBABILITY, average));
    }
}
