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
public final class HotKeysFeed {
    private static final int LEAST_WEIGHT = 16;
    private static final int MOST_COUNTED_PER_SECOND = 5000;
    private static final int STRIPES = 4;
    private static final int COUNTERS = 128;
    private static final Duration HALF_LIFE = Duration.ofSeconds(30);

    private final Sampling sampling = new Sampling(LEAST_WEIGHT, MOST_COUNTED_PER_SECOND);
    private final Stripe[] stripes;
    /** Belongs to whoever ticks. */
    private long tickedNanos;

    public HotKeysFeed(int shards) {
        long nowNanos = System.nanoTime();
        tickedNanos = nowNanos;
        stripes = IntStream.range(0, STRIPES)
                .mapToObj(stripe -> new Stripe(
                        new ReentrantLock(),
                        new HotKeys(COUNTERS, HALF_LIFE, nowNanos),
                        new ShardRates(shards, HALF_LIFE, nowNanos)))
                .toArray(Stripe[]::new);
    }

    /** Counts a message to an entity. */
    public void record(String id, int shard) {
        int messages = sampling.next();
        if (messages > 0) {
            count(id, shard, messages);
        }
    }

    /** Time has passed. One thread at a time. */
    public void tick(long nowNanos) {
        sampling.adapt(nowNanos - tickedNanos);
        tickedNanos = nowNanos;
    }

    private void count(String id, int shard, int messages) {
        long nowNanos = System.nanoTime();
        int first = (int) Thread.currentThread().getId();
        for (int turn = 0; turn < STRIPES; turn++) {
            Stripe stripe = stripes[(first + turn) & (STRIPES - 1)];
            if (stripe.lock.tryLock()) {
                stripe.count(id, shard, messages, nowNanos);
                return;
            }
        }
        Stripe own = stripes[first & (STRIPES - 1)];
        own.lock.lock();
        own.count(id, shard, messages, nowNanos);
    }

    /** The hottest entities now. */
    public HotKeysSummary summary() {
        return Arrays.stream(stripes)
                .map(Stripe::summary)
                .reduce(HotKeysSummary.NONE, HotKeysSummary::merge)
                .limit(COUNTERS);
    }

    /** The messages a second of each shard now, by its number. */
    public double[] shardsPerSecond() {
        return Arrays.stream(stripes)
                .map(Stripe::rates)
                .reduce((one, other) -> IntStream.range(0, one.length)
                        .mapToDouble(shard -> one[shard] + other[shard])
                        .toArray())
                .orElseThrow();
    }

    private record Stripe(ReentrantLock lock, HotKeys hotKeys, ShardRates shards) {
        /** With the lock held, which it gives back. */
        void count(String id, int shard, int messages, long nowNanos) {
            try {
                hotKeys.record(id, messages, nowNanos);
                shards.record(shard, messages, nowNanos);
            } finally {
                lock.unlock();
            }
        }

        HotKeysSummary summary() {
            lock.lock();
            try {
                return hotKeys.summary(System.nanoTime());
            } finally {
                lock.unlock();
            }
        }

        double[] rates() {
            lock.lock();
            try {
                return shards.perSecond(System.nanoTime());
            } finally {
                lock.unlock();
            }
        }
    }
}
