package dev.muster.benchmarks.store;

import dev.muster.benchmarks.load.Target;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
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
 * Asks many accounts to store an event, so many at once, and takes the time of each answer. An answer comes after the commit. The
 * longest pause is the longest time without any answer.
 */
final class Writing {
    private static final int MOST_ANSWERS = 20_000_000;

    private final Semaphore free;
    private final AtomicInteger answers = new AtomicInteger();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final long[] answeredNanos = new long[MOST_ANSWERS];
    private final int[] tookMicros = new int[MOST_ANSWERS];

    private Writing(int atOnce) {
        this.free = new Semaphore(atOnce);
    }

    /** Writes for {@code seconds}, to accounts whose ids begin with {@code prefix}. */
    static Words run(Node node, Words order) throws InterruptedException {
        int atOnce = order.number("window");
        List<EntityRef<Account>> accounts = IntStream.range(0, order.number("entities"))
                .mapToObj(index -> node.entity(Account.class, order.text("prefix") + index))
                .toList();
        Writing writing = new Writing(atOnce);
        long cpuBefore = Machine.cpuNanos();
        long beginNanos = System.nanoTime();
        long endNanos = beginNanos + TimeUnit.SECONDS.toNanos(order.number("seconds"));
        for (int next = 0; System.nanoTime() - endNanos < 0; next = (next + 1) % accounts.size()) {
            writing.ask(accounts.get(next));
        }
        writing.free.acquire(atOnce);
        return writing.found(beginNanos, Machine.cpuNanos() - cpuBefore);
    }

    private void ask(EntityRef<Account> account) throws InterruptedException {
        free.acquire();
        long askedNanos = System.nanoTime();
        account.ask(new Account.Pay(1))
                .whenCompleteAsync(
                        (balance, failed) -> {
                            long nowNanos = System.nanoTime();
                            int index = answers.getAndIncrement();
                            answeredNanos[index] = nowNanos;
                            tookMicros[index] = (int) ((nowNanos - askedNanos) / 1000);
                            if (failed != null) {
                                failure.compareAndSet(null, failed);
                            }
                            free.release();
                        },
                        Target.DIRECT);
    }

    private Words found(long beginNanos, long cpuNanos) {
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("an event was not stored: " + failed, failed);
        }
        int count = answers.get();
        long[] instants = Arrays.copyOf(answeredNanos, count);
        Arrays.sort(instants);
        long longestNanos = instants[0] - beginNanos;
        for (int index = 1; index < count; index++) {
            longestNanos = Math.max(longestNanos, instants[index] - instants[index - 1]);
        }
        double[] millis = Arrays.stream(tookMicros, 0, count)
                .mapToDouble(micros -> micros / 1e3)
                .toArray();
        return Words.none()
                .with("rate", count / ((instants[count - 1] - beginNanos) / 1e9))
                .with("pause", longestNanos / 1e6)
                .with("p50", Percentile.of(millis, 0.5))
                .with("p99", Percentile.of(millis, 0.99))
                .with("cpu", cpuNanos / 1e3 / count);
    }
}
