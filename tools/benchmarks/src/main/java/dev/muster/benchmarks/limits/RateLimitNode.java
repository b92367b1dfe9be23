package dev.muster.benchmarks.limits;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** The child JVM of the {@code rate-limit} case. It also plays the service, which counts its calls. */
public final class RateLimitNode {
    private static final int STARTS_IN_FLIGHT = 50;

    private final RateLimit limit;
    private final Node node;
    private final AtomicLong started = new AtomicLong();
    private final AtomicLong failedStarts = new AtomicLong();
    private final Deque<Long> callsOfLastSecond = new ArrayDeque<>();
    private long calls;
    private int peak;
    private int queueLength;

    public record Plan() {}

    /** A workflow with one limited call. */
    public static final class Payment extends Workflow<Payment, Plan> {
        Payment(RateLimit limit, Supplier<CompletionStage<String>> service) {
            step("charge", plan -> call(key -> service.get())).limit(limit);
        }
    }

    private RateLimitNode(NamedValues parameters) {
        limit = RateLimit.perSecond("provider", parameters.getInt("rate"));
        node = Node.named("bench")
                .data(Path.of(parameters.getString("data")))
                .entity(
                        Payment.class,
                        () -> new Payment(limit, this::serve),
                        EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(2)))
                .start();
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            RateLimitNode child = new RateLimitNode(NamedValues.parse(arguments[0]));
            return new ChildCommandServer().on("fill", child::fill).on("measure", child::measure);
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failure is counted, and fails the round.
    private CompletionStage<String> serve() {
        countCall();
        startWorkflow();
        return CompletableFuture.completedFuture("charged");
    }

    private synchronized void countCall() {
        long nowNanos = System.nanoTime();
        callsOfLastSecond.addLast(nowNanos);
        while (nowNanos - callsOfLastSecond.getFirst() > limit.period().toNanos()) {
            callsOfLastSecond.removeFirst();
        }
        peak = Math.max(peak, callsOfLastSecond.size());
        calls++;
        notifyAll();
    }

    private CompletableFuture<?> startWorkflow() {
        return node.entity(Payment.class, "p" + started.incrementAndGet())
                .ask(Payment.start(new Plan()), Duration.ofMinutes(1))
                .whenComplete((status, failure) -> failedStarts.addAndGet(failure == null ? 0 : 1))
                .toCompletableFuture();
    }

    /** Lengthens the queue, and returns when every workflow in it has been replaced once. */
    private NamedValues fill(NamedValues request) throws InterruptedException {
        while (queueLength < request.getInt("workflows")) {
            int count = Math.min(STARTS_IN_FLIGHT, request.getInt("workflows") - queueLength);
            CompletableFuture.allOf(IntStream.range(0, count)
                            .mapToObj(index -> startWorkflow())
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
            queueLength += count;
        }
        synchronized (this) {
            for (long target = calls + queueLength; calls < target; ) {
                wait();
            }
        }
        return NamedValues.empty();
    }

    private NamedValues measure(NamedValues request) throws InterruptedException {
        long callsBefore = calls();
        long writesBefore = writes();
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        TimeUnit.SECONDS.sleep(request.getInt("seconds"));
        double count = (double) (calls() - callsBefore);
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        if (peak() > limit.calls() || failedStarts.get() > 0) {
            throw new IllegalStateException(
                    "one second had " + peak() + " calls, and " + failedStarts.get() + " starts have failed");
        }
        return NamedValues.empty()
                .with("share", 100 * count / seconds / limit.calls())
                .with("peak", peak())
                .with("cpu", (HostMachine.processCpuNanos() - cpuBefore) / 1e3 / count)
                .with("writes", (writes() - writesBefore) / count);
    }

    /** Counts the states of workflows and the entries of the shards' wake-up schedules. */
    private long writes() {
        JournalMetrics metrics = JournalMetrics.of(node.system());
        return metrics.writtenStates() + metrics.writtenEvents();
    }

    private synchronized long calls() {
        return calls;
    }

    private synchronized int peak() {
        return peak;
    }
}
