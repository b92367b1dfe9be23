package dev.muster.entities.foundation.observation;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;

/**
 * Tracks the hot keys and per-shard message rates of one entity type, for messages from many threads. Thread safe.
 *
 * <p>It samples one message in sixteen, or fewer under high load, and weights each sample accordingly. Sampling is
 * random, so that no traffic pattern can evade it, and an unsampled message costs only one random number.
 *
 * <p>The counters are striped to reduce contention. A thread whose stripe is locked tries the next one, and blocks only
 * if all of them are locked.
 */
public final class HotKeysTracker {
    private static final int MIN_SAMPLE_WEIGHT = 16;
    private static final int MAX_SAMPLES_PER_SECOND = 5000;
    private static final int STRIPES = 4;
    private static final int COUNTERS = 128;
    private static final Duration HALF_LIFE = Duration.ofSeconds(30);

    private final AdaptiveSampler sampler = new AdaptiveSampler(MIN_SAMPLE_WEIGHT, MAX_SAMPLES_PER_SECOND);
    private final Stripe[] stripes;
    /** Accessed only by the thread that calls {@link #tick}. */
    private long lastTickNanos;

    /** The messages to each shard since {@link #lastTakenNanos}. */
    private final AtomicLongArray untakenCounts;
    /** Accessed only by the thread that calls {@link #takeRatesSinceLastCall}. */
    private long lastTakenNanos;

    public HotKeysTracker(int shardCount) {
        long nowNanos = System.nanoTime();
        lastTickNanos = nowNanos;
        lastTakenNanos = nowNanos;
        untakenCounts = new AtomicLongArray(shardCount);
        stripes = IntStream.range(0, STRIPES)
                .mapToObj(stripe -> new Stripe(
                        new ReentrantLock(),
                        new HotKeysSketch(COUNTERS, HALF_LIFE, nowNanos),
                        new ShardRates(shardCount, HALF_LIFE, nowNanos)))
                .toArray(Stripe[]::new);
    }

    /** Records a message to an entity, if it is sampled. */
    public void record(String id, int shard) {
        int sampleWeight = sampler.nextSampleWeight();
        if (sampleWeight > 0) {
            recordSample(id, shard, sampleWeight);
        }
    }

    /** Adapts the sampling rate to the recent load. Must not be called concurrently. */
    public void tick(long nowNanos) {
        sampler.adaptToLoad(nowNanos - lastTickNanos);
        lastTickNanos = nowNanos;
    }

    private void recordSample(String id, int shard, int sampleWeight) {
        untakenCounts.addAndGet(shard, sampleWeight);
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

    /** Returns the entities with the highest current message rates. */
    public HotKeysSummary summarize() {
        return Arrays.stream(stripes)
                .map(Stripe::summarize)
                .reduce(HotKeysSummary.EMPTY, HotKeysSummary::merge)
                .limit(COUNTERS);
    }

    /** Returns the current messages per second of each shard, indexed by shard number. */
    public double[] messageRatesByShard() {
        return Arrays.stream(stripes)
                .map(Stripe::shardRatesPerSecond)
                .reduce((left, right) -> IntStream.range(0, left.length)
                        .mapToDouble(shard -> left[shard] + right[shard])
                        .toArray())
                .orElseThrow();
    }

    /**
     * Returns the mean messages per second of each shard since the previous call, indexed by shard number. Unlike the
     * decaying rates, these are correct soon after a shard has moved. Must not be called concurrently.
     */
    public double[] takeRatesSinceLastCall(long nowNanos) {
        // Over less than a second, a single sample would look like a high rate.
        double seconds = Math.max(1, (nowNanos - lastTakenNanos) / 1e9);
        lastTakenNanos = nowNanos;
        return IntStream.range(0, untakenCounts.length())
                .mapToDouble(shard -> untakenCounts.getAndSet(shard, 0) / seconds)
                .toArray();
    }

    private record Stripe(ReentrantLock lock, HotKeysSketch sketch, ShardRates shardRates) {
        /** Records a sample and releases the lock, which the caller must hold. */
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
