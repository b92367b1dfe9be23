package dev.muster.membership.phi;

import dev.muster.membership.wire.Pure;
import java.util.Arrays;

/**
 * A continuous suspicion level for one peer, computed from its unanswered pings. The level is informational and never
 * marks a node unreachable.
 *
 * <p>The probability that the peer is still alive is about 10^-level, provided that losses in different bursts are
 * independent. On a synthetic trace with longer-lasting losses, this held up to level 4, and level 8 was reached in one
 * of 10^5 silences.
 *
 * <p>The level follows Hayashibara et al., The φ Accrual Failure Detector (SRDS 2004), section 4. It uses pings instead
 * of a heartbeat stream, because a SWIM node receives packets from a given peer at random times. Let F be the
 * distribution of the round-trip time, ε the loss probability, and s the send time of an unanswered ping:
 *
 * <pre>level(t) = sum of w * -log10(ε + (1 - ε) (1 - F(t - s)))</pre>
 *
 * <p>We depart from the paper in three ways. Each term is bounded by -log10 ε, because a normal tail treats a single
 * lost packet as nearly impossible, although lost packets cause most measured false suspicions (section 5). Losses come
 * in bursts (section 5), so all pings within one retransmission timeout of the first ping of a burst count as one. Each
 * ping has the weight w = 1 / (1 + local health) at the time it is sent, because to a slow node every peer appears
 * silent (Lifeguard, Dadgar et al. 2018, LHA-Probe).
 *
 * <p>At most {@value #MAX_BURSTS} bursts are stored. To make room, the oldest is treated as overdue, which is accurate
 * unless the peer's round trip takes that many timeouts. Once the overdue bursts have a total weight of
 * {@value #MAX_BURSTS}, further pings are ignored. The level is therefore 0 after an ack, grows with time and with each
 * ping while F and ε are constant, and never exceeds {@code 2 * }{@value #MAX_BURSTS}{@code  * -log10(ε)}. Not thread
 * safe.
 */
@Pure
public final class SuspicionLevel {
    private static final int MAX_BURSTS = 16;
    private static final int INITIAL_CAPACITY = 2;
    private static final long[] NO_TIMES = {};
    private static final float[] NO_WEIGHTS = {};

    private long[] burstStartNanos = NO_TIMES;
    private float[] weights = NO_WEIGHTS;
    private int burstCount;
    private float overdueWeight;

    /** Creates a level of 0. */
    public SuspicionLevel() {}

    /**
     * Records that a ping was sent to the peer.
     *
     * @param nowNanos the send time, which must not be earlier than that of a previous call
     * @param localHealth this node's local health score, 0 (healthy) or more
     * @param retransmissionNanos the retransmission timeout, 0 or more; a ping within this time of the start of the
     *     last burst is ignored
     * @throws IllegalArgumentException if an argument is out of range, in which case the state is unchanged
     */
    public void recordPing(long nowNanos, int localHealth, long retransmissionNanos) {
        if (localHealth < 0) {
            throw new IllegalArgumentException("localHealth must be 0 or more, was " + localHealth);
        }
        if (retransmissionNanos < 0) {
            throw new IllegalArgumentException("retransmissionNanos must be 0 or more, was " + retransmissionNanos);
        }
        boolean isInLastBurst = burstCount > 0 && nowNanos - burstStartNanos[burstCount - 1] <= retransmissionNanos;
        if (!isInLastBurst && tryMakeRoom()) {
            burstStartNanos[burstCount] = nowNanos;
            weights[burstCount] = 1f / (1 + localHealth);
            burstCount++;
        }
    }

    /** Resets the level to 0 because the peer is known to be alive. One response clears all outstanding pings. */
    public void reset() {
        burstCount = 0;
        overdueWeight = 0;
    }

    /** Returns the number of stored bursts of unanswered pings, from 0 to {@value #MAX_BURSTS}. */
    public int unansweredBurstCount() {
        return burstCount;
    }

    /**
     * Returns the suspicion level, which is 0 if no ping is unanswered and is always finite.
     *
     * @param nowNanos the time at which to evaluate the level; pings sent after it add nothing
     * @param distribution the distribution of the peer's round-trip time
     * @param lossProbability ε, above 0 and at most 1
     * @throws IllegalArgumentException if {@code lossProbability} is out of range
     */
    public double level(long nowNanos, RoundTripDistribution distribution, double lossProbability) {
        if (!(lossProbability > 0 && lossProbability <= 1)) {
            throw new IllegalArgumentException("lossProbability must be above 0 and at most 1, was " + lossProbability);
        }
        double level = overdueWeight * -StrictMath.log10(lossProbability);
        for (int index = 0; index < burstCount; index++) {
            double lateProbability = distribution.probabilityLongerThan(nowNanos - burstStartNanos[index]);
            level += weights[index] * -StrictMath.log10(lossProbability + (1 - lossProbability) * lateProbability);
        }
        return Math.max(0, level);
    }

    private boolean tryMakeRoom() {
        if (burstCount < MAX_BURSTS) {
            if (burstCount == burstStartNanos.length) {
                int capacity = Math.max(INITIAL_CAPACITY, 2 * burstCount);
                burstStartNanos = Arrays.copyOf(burstStartNanos, capacity);
                weights = Arrays.copyOf(weights, capacity);
            }
            return true;
        }
        if (overdueWeight + weights[0] > MAX_BURSTS) {
            return false;
        }
        overdueWeight += weights[0];
        burstCount--;
        System.arraycopy(burstStartNanos, 1, burstStartNanos, 0, burstCount);
        System.arraycopy(weights, 1, weights, 0, burstCount);
        return true;
    }
}
