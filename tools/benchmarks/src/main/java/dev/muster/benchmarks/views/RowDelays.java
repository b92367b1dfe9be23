package dev.muster.benchmarks.views;

import dev.muster.benchmarks.load.FixedRateLoad;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.views.Lot.Listing;
import dev.muster.runtime.Node;
import dev.muster.runtime.ViewQuery;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * One round that measures, for every write, the time from its acknowledgment until a query returns its row. Each lot is
 * written once, with a price that identifies the write.
 */
final class RowDelays {
    private static final Duration POLL_PAUSE = Duration.ofMillis(4);

    private static final Duration MAX_DELAY = Duration.ofMinutes(1);

    private final Node node;
    private final long firstPrice;
    private final int writes;
    private final AtomicLongArray acknowledgedNanos;

    /** Prepares a round, whose first price must exceed all stored ones. */
    RowDelays(Node node, long firstPrice, int writes) {
        this.node = node;
        this.firstPrice = firstPrice;
        this.writes = writes;
        this.acknowledgedNanos = new AtomicLongArray(writes);
    }

    NamedValues measure(int rate) throws InterruptedException, ExecutionException {
        Duration duration = Duration.ofSeconds(writes / rate);
        FutureTask<long[]> poller = new FutureTask<>(() -> pollUntilAllSeen(duration.plus(MAX_DELAY)));
        new Thread(poller, "row-poller").start();
        NamedValues load = new FixedRateLoad(lot -> Lots.put(node, (int) lot, firstPrice + lot)
                        .thenRun(() -> acknowledgedNanos.set((int) lot, System.nanoTime())))
                .run(rate, duration);
        if (load.getInt("failed") > 0) {
            throw new IllegalStateException(load.getInt("failed") + " writes failed");
        }
        long[] seenNanos = poller.get();
        double[] millis = IntStream.range(0, writes)
                .mapToDouble(lot -> Math.max(0, seenNanos[lot] - acknowledgedNanos.get(lot)) / 1e6)
                .toArray();
        return NamedValues.empty()
                .with("p50", Percentile.of(millis, 0.5))
                .with("p99", Percentile.of(millis, 0.99))
                .with("writeP99", load.getDouble("p99") / 1e3);
    }

    private long[] pollUntilAllSeen(Duration limit) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + limit.toNanos();
        long[] seenNanos = new long[writes];
        BitSet seen = new BitSet();
        while (seen.nextClearBit(0) < writes) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException((writes - seen.cardinality()) + " writes never reached the view");
            }
            TimeUnit.NANOSECONDS.sleep(POLL_PAUSE.toNanos());
            for (Listing row : node.view(Lots.VIEW)
                    .where(Listing::price)
                    .atLeast(firstPrice + seen.nextClearBit(0))
                    .page(ViewQuery.MAX_PAGE_SIZE)
                    .toCompletableFuture()
                    .join()
                    .values()) {
                int lot = (int) (row.price() - firstPrice);
                if (!seen.get(lot)) {
                    seen.set(lot);
                    seenNanos[lot] = System.nanoTime();
                }
            }
        }
        return seenNanos;
    }
}
