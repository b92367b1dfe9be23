package dev.muster.sharding.observation;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;

/**
 * Finds the hot keys of one entity type from many threads. One message in sixteen, or fewer under high load, is counted for all that it stands for.
 * It is chosen by chance, so that no pattern in the traffic can hide; the rest cost one draw. Threads count into stripes of their own; one that
 * finds its stripe taken tries the next, and waits only if all are taken. Thread safe.
 */
public final class HotKeysTracker {
    private static final int MIN_SAMPLE_WEIGHT = 16;
    private static final int MAX_SAMPLES_PER_SECOND = 5000;
    private static final int STRIPES = 4;
    private static final int COUNTERS = 128;
    private static final Duration HALF_LIFE = Duration.ofSeconds(30);

    private final AdaptiveSampler sampler = new AdaptiveSampler(MIN_SAMPLE_WEIGHT, MAX_SAMPLES_PER_SECOND);
    private final Stripe[] stripes;
    /** Belongs to whoever ticks. */
    private long lastTickNanos;

    public HotKeysTracker(int shardCount) {
        long nowNanos = System.nanoTime();
        lastTickNanos = nowNanos;
        stripes = IntStream.range(0, STRIPES)
                .mapToObj(stripe -> new Stripe(
                        new ReentrantLock(),
                        new HotKeysSketch(COUNTERS, HALF_LIFE, nowNanos),
                        new ShardRates(shardCount, HALF_LIFE, nowNanos)))
                .toArray(Stripe[]::new);
    }

    /** Counts a message to an entity. */
    public void record(String id, int shard) {
        int sampleWeight = sampler.nextSampleWeight();
        if (sampleWeight > 0) {
            recordSample(id, shard, sampleWeight);
        }
    }

    /** Time has passed. One thread at a time. */
    public void tick(long nowNanos) {
        sampler.adaptToLoad(nowNanos - lastTickNanos);
        lastTickNanos = nowNanos;
    }

    private void recordSample(String id, int shard, int sampleWeight) {
        long nowNanos = System.nanoTime();
        int firstStripe = (int) Thread.currentThread().getId();
        for (int attempt = 0; attempt < STRIPES; attempt++) {
            Stripe stripe = stripes[(firstStripe + attempt) & (STRIPES - 1)];
            if (stripe.lock.tryLock()) {
                stripe.recordAndUnlock(id, shard, sampleWeight, nowNanos);
                return;
            }
        }
        Stripe ownStripe = stripes[firstStripe & (STRIPES - 1)];
        ownStripe.lock.lock();
        ownStripe.recordAndUnlock(id, shard, sampleWeight, nowNanos);
    }

    /** The hottest entities now. */
    public HotKeysSummary summarize() {
        return Arrays.stream(stripes)
                .map(Stripe::summarize)
                .reduce(HotKeysSummary.EMPTY, HotKeysSummary::merge)
                .limit(COUNTERS);
    }

    /** The messages a second of each shard now, by its number. */
    public double[] messageRatesByShard() {
        return Arrays.stream(stripes)
                .map(Stripe::shardRatesPerSecond)
                .reduce((left, right) -> IntStream.range(0, left.length)
                        .mapToDouble(shard -> left[shard] + right[shard])
                        .toArray())
                .orElseThrow();
    }

    private record Stripe(ReentrantLock lock, HotKeysSketch sketch, ShardRates shardRates) {
        /** With the lock held, which it gives back. */
        void recordAndUnlock(String id, int shard, int sampleWeight, long nowNanos) {
            try {
                sketch.record(id, sampleWeight, nowNanos);
                shardRates.record(shard, sampleWeight, nowNanos);
            } finally {
                lock.unlock();
            }
        }

        HotKeysSummary summarize() {
            lock.lock();
            try {
                return sketch.summarize(System.nanoTime());
            } finally {
                lock.unlock();
            }
        }

        double[] shardRatesPerSecond() {
            lock.lock();
            try {
                return shardRates.ratesPerSecond(System.nanoTime());
            } finally {
                lock.unlock();
            }
        }
    }
}
