package dev.muster.benchmarks.workflows;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import java.time.Duration;
import java.util.Collections;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code workflows} case. It runs one subject and its callers, each of which is a thread. */
public final class WorkflowNode {
    private final CountingService service = new CountingService();
    private final ExecutorService callerThreads = Executors.newCachedThreadPool();
    private @Nullable WorkflowSubject subject;

    private WorkflowNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        String name = NamedValues.parse(arguments[0]).getString("subject");
        WorkflowNode node = new WorkflowNode();
        ChildCommandServer.serve(() -> new ChildCommandServer()
                .on("connect", server -> node.connect(name, server))
                .on("run-for", node::runForSeconds)
                .on("run-count", node::runWorkflowCount));
    }

    private NamedValues connect(String name, NamedValues server) {
        subject = switch (name) {
            case "muster" -> new MusterWorkflows(server, service);
            case "dbos" -> new DbosWorkflows(BenchStore.location(server), service);
            case "temporal" -> new TemporalWorkflows(server.getString("address"), service);
            default -> throw new IllegalArgumentException("Unknown subject " + name);
        };
        return NamedValues.empty();
    }

    private NamedValues runForSeconds(NamedValues request) throws InterruptedException, ExecutionException {
        long endNanos = System.nanoTime()
                + Duration.ofSeconds(request.getInt("seconds")).toNanos();
        return runRound(request, () -> System.nanoTime() - endNanos < 0);
    }

    private NamedValues runWorkflowCount(NamedValues request) throws InterruptedException, ExecutionException {
        AtomicInteger remaining = new AtomicInteger(request.getInt("workflows"));
        return runRound(request, () -> remaining.getAndDecrement() > 0);
    }

    /** Has each caller run one workflow after another, and checks the calls that their steps made. */
    private NamedValues runRound(NamedValues request, BooleanSupplier tryStartAnother)
            throws InterruptedException, ExecutionException {
        WorkflowSubject connected = Objects.requireNonNull(subject, "connect must precede a round");
        int steps = request.getInt("steps");
        Histogram latencyNanos = new ConcurrentHistogram(3);
        Callable<Boolean> caller = () -> {
            while (tryStartAnother.getAsBoolean()) {
                String id = UUID.randomUUID().toString();
                long startNanos = System.nanoTime();
                connected.run(id, steps);
                latencyNanos.recordValue(System.nanoTime() - startNanos);
            }
            return true;
        };
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        for (Future<Boolean> finished :
                callerThreads.invokeAll(Collections.nCopies(request.getInt("callers"), caller))) {
            finished.get();
        }
        long elapsedNanos = System.nanoTime() - startNanos;
        long cpuNanos = HostMachine.processCpuNanos() - cpuBefore;
        long workflows = latencyNanos.getTotalCount();
        service.requireCallsOf(workflows, steps);
        return NamedValues.empty()
                .with("workflows", workflows)
                .with("rate", workflows / (elapsedNanos / 1e9))
                .with("p50", latencyNanos.getValueAtPercentile(50) / 1e6)
                .with("p99", latencyNanos.getValueAtPercentile(99) / 1e6)
                .with("cpu", cpuNanos / 1e3 / workflows);
    }
}
