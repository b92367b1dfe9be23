package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One thread that sends as fast as its flow-control window allows. It checks the window once per batch. When the window
 * is full it yields and then parks, to leave the processors to the receivers. All subjects use the same sender.
 */
final class WindowedSender {
    private static final int BATCH = 8;
    private static final int YIELDS_BEFORE_PARKING = 50;
    private static final long PARK_NANOS = 20_000;
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);

    private final int senderIndex;
    private final TargetEntity[] targets;
    private final int[] targetIndexes;
    private final LoadSpec load;
    private final ArrivalCounters counters;
    private final AtomicLong replyCount = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    WindowedSender(
            int senderIndex, TargetEntity[] targets, int[] targetIndexes, LoadSpec load, ArrivalCounters counters) {
        this.senderIndex = senderIndex;
        this.targets = targets;
        this.targetIndexes = targetIndexes;
        this.load = load;
        this.counters = counters;
    }

    /** Sends until {@code deadlineNanos}, waits until all messages have arrived, and returns their number. */
    long sendUntil(long deadlineNanos) {
        long baselineCount = counters.arrivalCount(senderIndex);
        long sent = 0;
        long arrived = 0;
        int cursor = 0;
        while (deadlineNanos - System.nanoTime() > 0) {
            if (sent - arrived > load.window() - BATCH) {
                arrived = awaitArrivals(sent - load.window() + BATCH, baselineCount);
            }
            for (int index = 0; index < BATCH; index++) {
                send(targets[targetIndexes[cursor]], sent++);
                cursor = cursor + 1 == targetIndexes.length ? 0 : cursor + 1;
            }
        }
        awaitArrivals(sent, baselineCount);
        return sent;
    }

    private void send(TargetEntity target, long sequence) {
        if (load.mode() == LoadSpec.Mode.TELL) {
            target.tellAdd(senderIndex, sequence);
            return;
        }
        target.ask(senderIndex, sequence)
                .whenCompleteAsync(
                        (answer, failed) -> {
                            if (failed != null) {
                                failure.compareAndSet(null, failed);
                            }
                            replyCount.incrementAndGet();
                        },
                        TargetEntity.DIRECT_EXECUTOR);
    }

    @SuppressWarnings("ThreadPriorityCheck") // yields the processor to the receivers
    private long awaitArrivals(long minCount, long baselineCount) {
        long deadlineNanos = System.nanoTime() + DRAIN_TIMEOUT.toNanos();
        for (int attempt = 0; ; attempt++) {
            long arrived = load.mode() == LoadSpec.Mode.TELL
                    ? counters.arrivalCount(senderIndex) - baselineCount
                    : replyCount.get();
            Throwable failed = failure.get();
            if (failed != null) {
                throw new IllegalStateException("An ask failed", failed);
            }
            if (arrived >= minCount) {
                return arrived;
            }
            if (attempt < YIELDS_BEFORE_PARKING) {
                Thread.yield();
            } else {
                LockSupport.parkNanos(PARK_NANOS);
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new IllegalStateException("only " + arrived + " of " + minCount + " messages arrived within "
                        + TimeUnit.NANOSECONDS.toSeconds(DRAIN_TIMEOUT.toNanos()) + " s");
            }
        }
    }
}
