package dev.muster.crdt.causal;

/**
 * A hybrid logical clock (Kulkarni et al. 2014, figure 5). Its timestamps strictly increase and are never behind the
 * physical clock or an observed timestamp.
 *
 * <p>It departs from the paper in one respect: a timestamp too far in the future does not advance the clock, so that
 * one node with a wrong date cannot drag the whole cluster forward. Data with such a timestamp is still merged, and
 * {@link #next} can still overwrite it.
 *
 * <p>Not thread safe; the owner must synchronize access.
 */
public final class HybridClock {
    private final long maxDriftMillis;
    private HybridTime last = HybridTime.ZERO;

    /**
     * Creates a clock at time zero.
     *
     * @param maxDriftMillis how far ahead of the physical clock an observed timestamp may be and still advance this
     *     clock
     */
    public HybridClock(long maxDriftMillis) {
        if (maxDriftMillis < 1) {
            throw new IllegalArgumentException("maxDriftMillis must be positive, was " + maxDriftMillis);
        }
        this.maxDriftMillis = maxDriftMillis;
    }

    /**
     * Returns the timestamp for a write that overwrites a value written at {@code replaced}. It is later than both that
     * timestamp and the clock's previous time.
     */
    public HybridTime next(long physicalMillis, HybridTime replaced) {
        HybridTime physical = HybridTime.ofMillis(physicalMillis);
        last = physical.compareTo(last) > 0 ? physical : last.next();
        return last.compareTo(replaced) > 0 ? last : replaced.next();
    }

    /**
     * Advances the clock to a timestamp from received data. Returns false, and has no effect, if the timestamp exceeds
     * the maximum drift.
     */
    public boolean observe(long physicalMillis, HybridTime remoteTime) {
        if (remoteTime.millis() > physicalMillis + maxDriftMillis) {
            return false;
        }
        last = remoteTime.compareTo(last) > 0 ? remoteTime : last;
        return true;
    }
}
