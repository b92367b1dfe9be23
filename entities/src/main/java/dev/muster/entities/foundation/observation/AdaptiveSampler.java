package dev.muster.entities.foundation.observation;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Samples events at a rate that adapts to the load. It picks a random one in n events, and doubles n until the samples
 * per second are within a limit. This bounds the cost of instrumentation, because one measurement costs as much as a
 * whole request to an active entity. Thread safe.
 */
public final class AdaptiveSampler {
    private static final int MAX_WEIGHT = 1 << 12;

    private final int minWeight;
    private final int maxSamplesPerSecond;
    private final LongAdder estimatedEvents = new LongAdder();
    private volatile int weight;

    /**
     * Creates a sampler that picks one in {@code minWeight} events, which must be a power of two, as long as that
     * yields at most {@code maxSamplesPerSecond} samples per second.
     */
    public AdaptiveSampler(int minWeight, int maxSamplesPerSecond) {
        this.minWeight = minWeight;
        this.maxSamplesPerSecond = maxSamplesPerSecond;
        this.weight = minWeight;
    }

    /**
     * Decides whether to sample the next event. Returns the number of events that the sample represents, or 0 if the
     * event is skipped.
     */
    public int nextSampleWeight() {
        int currentWeight = weight;
        if (currentWeight > 1 && (ThreadLocalRandom.current().nextInt() & (currentWeight - 1)) != 0) {
            return 0;
        }
        estimatedEvents.add(currentWeight);
        return currentWeight;
    }

    /**
     * Recomputes the sampling rate from the number of events since the previous call, which was {@code elapsedNanos}
     * ago.
     */
    public void adaptToLoad(long elapsedNanos) {
        double perSecond = estimatedEvents.sumThenReset() * 1e9 / Math.max(1, elapsedNanos);
        int newWeight = minWeight;
        while (perSecond / newWeight > maxSamplesPerSecond && newWeight < MAX_WEIGHT) {
            newWeight *= 2;
        }
        weight = newWeight;
    }
}
