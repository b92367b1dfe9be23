package dev.muster.sharding.observation;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Which steps are looked at: a random one in so many, and when that makes too many a second, one in twice as many, four times and so on. A look costs
 * as much as a whole request to an entity in memory, so this bounds what watching takes. Thread safe.
 */
public final class AdaptiveSampler {
    private static final int MAX_WEIGHT = 1 << 12;

    private final int minWeight;
    private final int maxSamplesPerSecond;
    private final LongAdder estimatedEvents = new LongAdder();
    private volatile int weight;

    /** Takes one step in {@code minWeight}, a power of two, as long as these are at most {@code maxSamplesPerSecond}. */
    public AdaptiveSampler(int minWeight, int maxSamplesPerSecond) {
        this.minWeight = minWeight;
        this.maxSamplesPerSecond = maxSamplesPerSecond;
        this.weight = minWeight;
    }

    /** For how many steps the next one stands; 0 if it is not looked at. */
    public int nextSampleWeight() {
        int currentWeight = weight;
        if (currentWeight > 1 && (ThreadLocalRandom.current().nextInt() & (currentWeight - 1)) != 0) {
            return 0;
        }
        estimatedEvents.add(currentWeight);
        return currentWeight;
    }

    /** So much time has passed since this was called last. */
    public void adaptToLoad(long elapsedNanos) {
        double perSecond = estimatedEvents.sumThenReset() * 1e9 / Math.max(1, elapsedNanos);
        int newWeight = minWeight;
        while (perSecond / newWeight > maxSamplesPerSecond && newWeight < MAX_WEIGHT) {
            newWeight *= 2;
        }
        weight = newWeight;
    }
}
