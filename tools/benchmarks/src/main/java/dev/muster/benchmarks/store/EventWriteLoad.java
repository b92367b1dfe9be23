package dev.muster.benchmarks.store;

import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Asks many accounts to persist one event per request, with a bounded number of requests in flight, and records the
 * latency of each reply. A reply is sent only after the commit. The reported pause is the longest interval without any
 * reply.
 */
final class EventWriteLoad {
    private static final int MAX_REPLIES = 20_000_000;

    private final Semaphore permits;
    private final AtomicInteger replyCount = new AtomicInteger();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final long[] replyTimesNanos = new long[MAX_REPLIES];
    private final int[] latenciesMicros = new int[MAX_REPLIES];

    private EventWriteLoad(int maxInFlight) {
        this.permits = new Semaphore(maxInFlight);
    }

    /**
     * Writes for the duration given by the {@code seconds} parameter, to accounts whose ids start with the
     * {@code prefix} parameter.
     */
    static NamedValues run(Node node, NamedValues request) throws InterruptedException {
        int maxInFlight = request.getInt("window");
        List<EntityRef<AccountEntity>> accounts = IntStream.range(0, request.getInt("entities"))
                .mapToObj(index -> node.entity(AccountEntity.class, request.getString("prefix") + index))
                .toList();
        EventWriteLoad load = new EventWriteLoad(maxInFlight);
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        long endNanos = startNanos + TimeUnit.SECONDS.toNanos(request.getInt("seconds"));
        for (int next = 0; System.nanoTime() - endNanos < 0; next = (next + 1) % accounts.size()) {
            load.sendPayment(accounts.get(next));
        }
        load.permits.acquire(maxInFlight);
        return load.summarize(startNanos, HostMachine.processCpuNanos() - cpuBefore);
    }

    private void sendPayment(EntityRef<AccountEntity> account) throws InterruptedException {
        permits.acquire();
        long sentNanos = System.nanoTime();
        account.ask(new AccountEntity.Pay(1))
                .whenCompleteAsync(
                        (balance, failed) -> {
                            long nowNanos = System.nanoTime();
                            int index = replyCount.getAndIncrement();
                            replyTimesNanos[index] = nowNanos;
                            latenciesMicros[index] = (int) ((nowNanos - sentNanos) / 1000);
                            if (failed != null) {
                                failure.compareAndSet(null, failed);
                            }
                            permits.release();
                        },
                        TargetEntity.DIRECT_EXECUTOR);
    }

    private NamedValues summarize(long startNanos, long cpuNanos) {
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("Failed to persist an event: " + failed, failed);
        }
        int count = replyCount.get();
        long[] sortedReplyTimes = Arrays.copyOf(replyTimesNanos, count);
        Arrays.sort(sortedReplyTimes);
        long longestNanos = sortedReplyTimes[0] - startNanos;
        for (int index = 1; index < count; index++) {
            longestNanos = Math.max(longestNanos, sortedReplyTimes[index] - sortedReplyTimes[index - 1]);
        }
        double[] millis = Arrays.stream(latenciesMicros, 0, count)
                .mapToDouble(micros -> micros / 1e3)
                .toArray();
        return NamedValues.empty()
                .with("rate", count / ((sortedReplyTimes[count - 1] - startNanos) / 1e9))
                .with("events", count)
                .with("pause", longestNanos / 1e6)
                .with("p50", Percentile.of(millis, 0.5))
                .with("p99", Percentile.of(millis, 0.99))
                .with("cpu", cpuNanos / 1e3 / count);
    }
}
