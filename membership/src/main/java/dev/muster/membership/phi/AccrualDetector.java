package dev.muster.membership.phi;

import dev.muster.membership.wire.Pure;

/**
 * The φ accrual failure detector of Hayashibara, Défago, Yared and Katayama (SRDS 2004), section 4. From the intervals
 * between past heartbeats, it computes how improbable the current silence is:
 *
 * <pre>φ(now) = -log10 P_later(now - last heartbeat)</pre>
 *
 * <p>P_later is the tail of the normal distribution with the mean and standard deviation of the recent intervals. A
 * caller that acts at φ = 1 is wrong with a probability of about 10%, at φ = 2 about 1%, and at φ = 3 about 0.1%. The
 * detector needs a steady stream of heartbeats; for a peer that is probed at random times, see {@link SuspicionLevel}.
 *
 * <p>We depart from the paper in the same four ways as Pekko. The standard deviation has a lower bound. An acceptable
 * pause is added to the mean. The window is seeded with an estimated interval, with a quarter of it as the deviation,
 * so that silence after the very first heartbeat is detected. The interval that ends an outage is not sampled.
 *
 * <p>Pekko approximates the normal tail with a logistic function, whereas this class computes it to 12 digits at any
 * distance. Pekko's φ is 10.8 instead of 9.0 at six deviations, 37.6 instead of 23.1 at ten, and infinite at forty.
 * With one regular heartbeat per second and the default settings, φ reaches 8 after 4.561 s of silence (Pekko: 4.52 s),
 * and 1 after 4.128 s (the same as Pekko).
 *
 * <p>The normal distribution does not model packet loss, which causes nearly all false suspicions at φ = 4 and above
 * (section 5 of the paper). Use the acceptable pause to allow for it. All times must come from the same monotonic
 * clock. Not thread safe.
 */
@Pure
public final class AccrualDetector {
    private final IntervalWindow intervals;
    private final double minimumDeviationMicros;
    private final double acceptablePauseMicros;
    private final double outageLevel;
    private final long firstEstimateNanos;
    private final long plannedDelayNanos;
    private boolean isMonitoring;
    private long lastHeartbeatNanos;

    public AccrualDetector(AccrualSettings settings) {
        this(settings, 0);
    }

    /**
     * Creates a detector for a sender that may delay any heartbeat by up to {@code plannedDelayNanos}. Only lateness
     * beyond that is sampled, so the planned delay uses up a part of the acceptable pause and postpones no suspicion.
     */
    public AccrualDetector(AccrualSettings settings, long plannedDelayNanos) {
        this.plannedDelayNanos = plannedDelayNanos;
        this.intervals = new IntervalWindow(settings.window());
        this.minimumDeviationMicros = settings.minimumDeviation().toNanos() / 1e3;
        this.acceptablePauseMicros = settings.acceptablePause().toNanos() / 1e3;
        this.outageLevel = settings.outageLevel();
        this.firstEstimateNanos = settings.firstEstimate().toNanos();
    }

    /**
     * Records the arrival of a heartbeat. If {@code nowNanos} is earlier than the previous heartbeat, the interval
     * counts as zero.
     */
    public void recordHeartbeat(long nowNanos) {
        if (!isMonitoring) {
            isMonitoring = true;
            intervals.add(firstEstimateNanos - firstEstimateNanos / 4);
            intervals.add(firstEstimateNanos + firstEstimateNanos / 4);
            lastHeartbeatNanos = nowNanos;
            return;
        }
        long intervalNanos = nowNanos - lastHeartbeatNanos;
        if (intervalNanos >= 0) {
            if (phi(nowNanos) < outageLevel) {
                intervals.add(
                        plannedDelayNanos == 0
                                ? intervalNanos
                                : Math.max(firstEstimateNanos, intervalNanos - plannedDelayNanos));
            }
            lastHeartbeatNanos = nowNanos;
        } else {
            intervals.add(0);
        }
    }

    /** Returns whether the next heartbeat is late by more than the estimated interval. */
    public boolean isOverdue(long nowNanos) {
        return isMonitoring && nowNanos - lastHeartbeatNanos > plannedDelayNanos + 2 * firstEstimateNanos;
    }

    /** Returns whether at least one heartbeat has been recorded. */
    public boolean isMonitoring() {
        return isMonitoring;
    }

    /**
     * Returns the suspicion level φ. It is 0 before the first heartbeat, grows with the time since the last one, and is
     * always finite.
     */
    public double phi(long nowNanos) {
        if (!isMonitoring) {
            return 0;
        }
        double silenceMicros = (nowNanos - lastHeartbeatNanos) / 1e3;
        double deviationMicros = Math.max(minimumDeviationMicros, intervals.deviationMicros());
        return NormalTail.minusLog10(
                (silenceMicros - acceptablePauseMicros - intervals.meanMicros()) / deviationMicros);
    }
}
