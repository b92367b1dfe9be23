package dev.muster.benchmarks.activation;

import dev.muster.benchmarks.load.ArrivalCounters;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.DeadLetterCounter;
import dev.muster.benchmarks.load.MessageSink;
import dev.muster.benchmarks.load.ShardEntityIds;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.load.SubjectNode;
import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The child JVM of the {@code activation} and {@code startup} cases. It activates new entities by sending each one a
 * request.
 */
public final class ActivationNode {
    private static final int MAX_IN_FLIGHT = 256;
    private static final long REPLY_TIMEOUT_SECONDS = 100;

    private ActivationNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> commands(NamedValues.parse(arguments[0])));
    }

    private static ChildCommandServer commands(NamedValues params) {
        SubjectKind kind = SubjectKind.fromLabel(params.getString("kind"));
        SubjectNode subject = kind.startNode(
                BenchNodeConfig.fromParams(params), MessageSink.countingOnly(ArrivalCounters.processLocal()));
        DeadLetterCounter deadLetters = DeadLetterCounter.subscribe(subject.system());
        return new ChildCommandServer()
                .on(
                        "fresh",
                        request -> activateEntities(subject, request.getString("prefix"), request.getInt("entities")))
                .on(
                        "shards",
                        request ->
                                activateEntities(subject, ShardEntityIds.onePerShard(kind, request.getInt("shards"))))
                .on(
                        "cost",
                        request -> NamedValues.empty()
                                .with("cpu", HostMachine.processCpuNanos())
                                .with("dead", deadLetters.count())
                                .with("last", deadLetters.lastDescription()));
    }

    private static NamedValues activateEntities(SubjectNode subject, String prefix, int entityCount)
            throws InterruptedException {
        return activateEntities(
                subject,
                IntStream.range(0, entityCount)
                        .mapToObj(index -> prefix + index)
                        .toList());
    }

    /**
     * Asks all {@code ids}, with at most {@code MAX_IN_FLIGHT} requests in flight, and returns the elapsed time, the
     * rate and the CPU time per entity.
     */
    private static NamedValues activateEntities(SubjectNode subject, List<String> ids) throws InterruptedException {
        Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        for (String id : ids) {
            permits.acquire();
            subject.askMinimalEntity(id)
                    .whenCompleteAsync(
                            (answer, failed) -> {
                                if (failed != null) {
                                    failure.compareAndSet(null, failed);
                                }
                                permits.release();
                            },
                            TargetEntity.DIRECT_EXECUTOR);
        }
        if (!permits.tryAcquire(MAX_IN_FLIGHT, REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException(
                    "Timed out after " + REPLY_TIMEOUT_SECONDS + " s waiting for the remaining replies");
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("A request to an entity failed: " + failed, failed);
        }
        return NamedValues.empty()
                .with("seconds", seconds)
                .with("rate", ids.size() / seconds)
                .with("cpu", (HostMachine.processCpuNanos() - cpuBefore) / (double) ids.size());
    }
}
