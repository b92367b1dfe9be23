package dev.muster.benchmarks.overload;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/** The child JVM of the {@code overload} case. It runs one node of one subject, and the callers. */
public final class OverloadNode {
    /** The load before and after an overload, as a share of the capacity. */
    static final double NORMAL_LOAD = 0.5;

    /** A latency is normal up to this multiple of the median under the normal load. */
    static final int NORMAL_LATENCY_FACTOR = 3;

    /** Queues fill during the first timeouts of a load, when every subject still answers in time. */
    static final int UNMEASURED_TIMEOUTS = 2;

    private static final int ACTIVATION_BATCH = 256;
    private static final int IN_FLIGHT_PER_PROCESSOR = 4;
    private static final Duration PATIENT_TIMEOUT = Duration.ofMinutes(1);

    private final Computation computation = new Computation();
    private final SplittableRandom random = new SplittableRandom(1);
    private final Workers workers;
    private final int entities;
    private final Duration timeout;

    private double capacity;
    private long maxNormalLatencyNanos;
    private long maxLatenessNanos;

    private OverloadNode(NamedValues params) {
        BenchNodeConfig nodeConfig = BenchNodeConfig.fromParams(params);
        workers = params.getString("subject").equals("muster")
                ? new MusterWorkers(nodeConfig, computation)
                : new PekkoWorkers(nodeConfig, computation);
        entities = params.getInt("entities");
        timeout = Duration.ofMillis(params.getInt("timeout"));
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            OverloadNode node = new OverloadNode(NamedValues.parse(arguments[0]));
            return new ChildCommandServer()
                    .on("calibrate", request -> node.calibrate())
                    .on(
                            "offer",
                            request -> node.offer(
                                    request.getDouble("load"),
                                    Duration.ofSeconds(request.getInt("seconds")),
                                    Duration.ofSeconds(request.getInt("settle"))));
        });
    }

    /** Measures the capacity, and the latency under the normal load. */
    private NamedValues calibrate() throws InterruptedException {
        awaitEveryEntity();
        measureCapacity(timeout);
        capacity = measureCapacity(timeout.multipliedBy(2));
        double medianNanos = measureNormalLatencyNanos();
        maxNormalLatencyNanos = (long) (NORMAL_LATENCY_FACTOR * medianNanos);
        return NamedValues.empty().with("capacity", capacity).with("latency", medianNanos / 1e6);
    }

    /** Returns the replies per second of a closed loop that keeps every processor busy. */
    private double measureCapacity(Duration duration) throws InterruptedException {
        int inFlight = IN_FLIGHT_PER_PROCESSOR * Runtime.getRuntime().availableProcessors();
        Semaphore window = new Semaphore(inFlight);
        List<CompletableFuture<Long>> replies = new ArrayList<>();
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < duration.toNanos()) {
            window.acquire();
            replies.add(workers.ask(randomId(), computation.generation(), PATIENT_TIMEOUT)
                    .whenCompleteAsync((reply, failure) -> window.release(), TargetEntity.DIRECT_EXECUTOR)
                    .toCompletableFuture());
        }
        replies.forEach(CompletableFuture::join);
        return replies.size() * 1e9 / (System.nanoTime() - startNanos);
    }

    private double measureNormalLatencyNanos() {
        Queue<Long> latencies = new ConcurrentLinkedQueue<>();
        Arrivals arrivals = new Arrivals(System.nanoTime(), NORMAL_LOAD * capacity);
        try (RetryingCallers callers = new RetryingCallers(workers, computation.generation(), PATIENT_TIMEOUT)) {
            for (int call = 0; call < arrivals.callsIn(timeout); call++) {
                long dueNanos = awaitDue(arrivals, call);
                callers.call(randomId(), replyNanos -> latencies.add(replyNanos - dueNanos));
            }
        }
        return Percentile.of(latencies.stream().mapToDouble(Long::doubleValue).toArray(), 0.5);
    }

    /**
     * Offers a multiple of the capacity and then, if that is above the normal load, the normal load until the latency
     * has recovered.
     */
    private NamedValues offer(double load, Duration measured, Duration maxRecovery) {
        Duration duration = timeout.multipliedBy(UNMEASURED_TIMEOUTS).plus(measured);
        Arrivals arrivals = new Arrivals(System.nanoTime(), load * capacity);
        long endNanos = arrivals.startNanos() + duration.toNanos();
        LongAdder usefulReplies = new LongAdder();
        double recoverySeconds = 0;
        maxLatenessNanos = 0;
        try (RetryingCallers callers = new RetryingCallers(workers, computation.generation(), timeout)) {
            for (int call = 0; call < arrivals.callsIn(duration); call++) {
                awaitDue(arrivals, call);
                callers.call(randomId(), replyNanos -> {
                    if (endNanos - replyNanos > 0 && endNanos - replyNanos <= measured.toNanos()) {
                        usefulReplies.increment();
                    }
                });
            }
            if (load > NORMAL_LOAD) {
                recoverySeconds =
                        measureRecoverySeconds(callers, new Arrivals(endNanos, NORMAL_LOAD * capacity), maxRecovery);
            }
        }
        if (Double.isInfinite(recoverySeconds)) {
            computation.discardBacklog();
            awaitEveryEntity();
        }
        return NamedValues.empty()
                .with("useful", usefulReplies.sum() * 1e9 / measured.toNanos())
                .with("recovery", recoverySeconds)
                .with("lateness", maxLatenessNanos / 1e6);
    }

    /** Returns infinity if the latency has not recovered within the limit. */
    private double measureRecoverySeconds(RetryingCallers callers, Arrivals arrivals, Duration limit) {
        RecoveryDetector detector = new RecoveryDetector(arrivals.callsIn(timeout));
        int unfinishedCalls = arrivals.callsIn(Duration.ofNanos(maxNormalLatencyNanos));
        for (int next = 0; next <= arrivals.callsIn(limit.plus(timeout)) + unfinishedCalls; next++) {
            int call = next;
            long dueNanos = awaitDue(arrivals, call);
            OptionalInt recovered = detector.firstRecoveredCall(call - unfinishedCalls);
            if (recovered.isPresent()) {
                return recovered.getAsInt() / arrivals.perSecond();
            }
            callers.call(randomId(), replyNanos -> {
                if (replyNanos - dueNanos <= maxNormalLatencyNanos) {
                    detector.recordNormal(call);
                }
            });
        }
        return Double.POSITIVE_INFINITY;
    }

    /** Activates every entity, and waits until it has passed all earlier requests. */
    private void awaitEveryEntity() {
        for (int from = 0; from < entities; from += ACTIVATION_BATCH) {
            List<CompletableFuture<Long>> replies = new ArrayList<>();
            for (int index = from; index < Math.min(entities, from + ACTIVATION_BATCH); index++) {
                replies.add(workers.ask("e" + index, Computation.NO_WORK, PATIENT_TIMEOUT)
                        .toCompletableFuture());
            }
            replies.forEach(CompletableFuture::join);
        }
    }

    /** Waits until the call is due and returns that time. It does not spin, which would take time from the handlers. */
    private long awaitDue(Arrivals arrivals, int call) {
        long dueNanos = arrivals.startNanos() + (long) (call * 1e9 / arrivals.perSecond());
        while (dueNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        maxLatenessNanos = Math.max(maxLatenessNanos, System.nanoTime() - dueNanos);
        return dueNanos;
    }

    private String randomId() {
        return "e" + random.nextInt(entities);
    }

    /** Calls that are due at even intervals, whether or not earlier ones have been answered. */
    private record Arrivals(long startNanos, double perSecond) {
        int callsIn(Duration duration) {
            return (int) Math.ceil(perSecond * duration.toNanos() / 1e9);
        }
    }
}
