package dev.muster.entities.foundation.observation;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/** Tracks the messages per second of each shard, with exponential decay. Not thread safe. */
@Pure
public final class ShardRates {
    private final double[] counts;
    private final ForwardDecay decay;

    /** Creates counters for all shards. A shard's rate halves after each {@code halfLife} without messages. */
    public ShardRates(int shardCount, Duration halfLife, long nowNanos) {
        counts = new double[shardCount];
        decay = new ForwardDecay(halfLife, nowNanos);
    }

    public void record(int shard, long messageCount, long nowNanos) {
        applyDecay(nowNanos);
        counts[shard] += messageCount * decay.currentWeight();
    }

    /** Returns the current rate of each shard, indexed by shard number. Rates from separate instances can be added. */
    public double[] ratesPerSecond(long nowNanos) {
        applyDecay(nowNanos);
        double scale = decay.ratePerSecondFactor();
        double[] rates = new double[counts.length];
        for (int shard = 0; shard < rates.length; shard++) {
            rates[shard] = counts[shard] * scale;
        }
        return rates;
    }

    private void applyDecay(long nowNanos) {
        double factor = decay.advanceTo(nowNanos);
        for (int shard = 0; factor != 1 && shard < counts.length; shard++) {
            counts[shard] *= factor;
        }
    }
}
