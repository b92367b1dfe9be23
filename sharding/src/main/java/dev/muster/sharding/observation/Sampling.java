package dev.muster.sharding.observation;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Which steps are looked at: a random one in so many, and when that makes too many a second, one in twice as many, four times and so on. A look costs
 * as much as a whole request to an entity in memory, so this bounds what watching takes. Thread safe.
 */
public final class Sampling {
    private static final int LARGEST_WEIGHT = 1 << 12;

    private final int leastWeight;
    private final int mostPerSecond;
    private final LongAdder seen = new LongAdder();
    private volatile int weight;

    /** Takes one step in {@code leastWeight}, a power of two, as long as these are at most {@code mostPerSecond}. */
    public Sampling(int leastWeight, int mostPerSecond) {
        this.leastWeight = leastWeight;
        this.mostPerSecond = mostPerSecond;
        this.weight = leastWeight;
    }

    /** For how many steps the next one stands; 0 if it is not looked at. */
    public int next() {
        int present = weight;
        if (present > 1 && (ThreadLocalRandom.current().nextInt() & (present - 1)) != 0) {
            return 0;
        }
        seen.add(present);
        return present;
    }

    /** So much time has passed since this was called last. */
    public void adapt(long elapsedNanos) {
        double perSecond = seen.sumThenReset() * 1e9 / Math.max(1, elapsedNanos);
        int next = leastWeight;
        while (perSecond / next > mostPerSecond && next < LARGEST_WEIGHT) {
            next *= 2;
        }
        weight = next;
    }
}
