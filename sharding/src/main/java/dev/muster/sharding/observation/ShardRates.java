package dev.muster.sharding.observation;

import dev.muster.membership.wire.Pure;
import java.time.Duration;

/** How many messages a second each shard gets, with exponential decay. Not thread safe. */
@Pure
public final class ShardRates {
    private final double[] counts;
    private final ForwardDecay decay;

    /** For the shards 0 to {@code shardCount - 1}; after {@code halfLife} without messages a rate has halved. */
    public ShardRates(int shardCount, Duration halfLife, long nowNanos) {
        counts = new double[shardCount];
        decay = new ForwardDecay(halfLife, nowNanos);
    }

    /** Counts {@code messageCount} for a shard. */
    public void record(int shard, long messageCount, long nowNanos) {
        applyDecay(nowNanos);
        counts[shard] += messageCount * decay.currentWeight();
    }

    /** The rate of each shard by its number. Rates of the same shard that were counted apart can be added. */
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
