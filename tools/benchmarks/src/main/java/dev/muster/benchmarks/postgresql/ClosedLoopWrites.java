package dev.muster.benchmarks.postgresql;

import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.postgresql.WriteSubject.Writer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * One round in which every writer has exactly one write in flight.
 *
 * <p>With several writers, each write starts from the callback of the previous one. A single writer is instead a
 * blocking caller, so that its latency includes the hand-offs to and from the subject's threads, if it has any.
 */
public final class ClosedLoopWrites {
    private final Histogram latencyNanos = new ConcurrentHistogram(3);
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    private final AtomicInteger activeWriters;
    private final long endNanos;

    private ClosedLoopWrites(int writers, long endNanos) {
        this.activeWriters = new AtomicInteger(writers);
        this.endNanos = endNanos;
    }

    /** Starts writes for the given time and waits for the last of them. Throws as soon as one fails. */
    public static NamedValues run(List<Writer> writers, Duration duration) {
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        ClosedLoopWrites round = new ClosedLoopWrites(writers.size(), startNanos + duration.toNanos());
        if (writers.size() == 1) {
            round.writeBlocking(writers.get(0));
        } else {
            writers.forEach(round::writeNext);
            round.finished.join();
        }
        long elapsedNanos = System.nanoTime() - startNanos;
        long cpuNanos = HostMachine.processCpuNanos() - cpuBefore;
        long events = round.latencyNanos.getTotalCount();
        return NamedValues.empty()
                .with("events", events)
                .with("rate", events / (elapsedNanos / 1e9))
                .with("p50", round.latencyNanos.getValueAtPercentile(50) / 1e6)
                .with("p99", round.latencyNanos.getValueAtPercentile(99) / 1e6)
                .with("cpu", cpuNanos / 1e3 / events);
    }

    private void writeBlocking(Writer writer) {
        long startNanos;
        do {
            startNanos = System.nanoTime();
            writer.writeAndWait();
        } while (recordAndContinue(startNanos));
    }

    private void writeNext(Writer writer) {
        long startNanos = System.nanoTime();
        CompletableFuture<?> unused = writer.write()
                .thenRunAsync(() -> onWritten(writer, startNanos), TargetEntity.DIRECT_EXECUTOR)
                .whenCompleteAsync(
                        (done, failure) -> {
                            if (failure != null) {
                                finished.completeExceptionally(failure);
                            }
                        },
                        TargetEntity.DIRECT_EXECUTOR);
    }

    private void onWritten(Writer writer, long startNanos) {
        if (recordAndContinue(startNanos)) {
            writeNext(writer);
        } else if (activeWriters.decrementAndGet() == 0) {
            finished.complete(true);
        }
    }

    /** Records a completed write, and returns whether there is time for another. */
    private boolean recordAndContinue(long startNanos) {
        long nowNanos = System.nanoTime();
        latencyNanos.recordValue(nowNanos - startNanos);
        return nowNanos - endNanos < 0;
    }
}
