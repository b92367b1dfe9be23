package dev.muster.benchmarks.lifecycle;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.sharding.EntitySettings;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code lifecycle} case, which hosts the entities of one subject and sends their requests. */
public final class LifecycleNode {
    private static final Duration PASSIVATION_TIMEOUT = Duration.ofMinutes(2);

    private final Wallets.Counts counts = new Wallets.Counts(new AtomicLong(), new AtomicLong());
    private final NamedValues params;
    private final int inFlight;
    private @Nullable Wallets wallets;

    private LifecycleNode(NamedValues params) {
        this.params = params;
        this.inFlight = params.getInt("inFlight");
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> new LifecycleNode(NamedValues.parse(arguments[0])).commands());
    }

    private ChildCommandServer commands() {
        return new ChildCommandServer()
                .on("start", this::start)
                .on("write", this::write)
                .on("read", request -> askAll(request, wallets()::readBalance))
                .on("weigh", request -> NamedValues.empty().with("bytes", HostMachine.liveHeapBytes()))
                .on("stop", request -> {
                    wallets().stop();
                    return NamedValues.empty();
                });
    }

    private NamedValues start(NamedValues store) {
        BenchNodeConfig nodeConfig = BenchNodeConfig.fromParams(params);
        wallets = params.getString("subject").equals("muster")
                ? new MusterWallets(nodeConfig, store, counts, EntitySettings.defaults())
                : new PekkoWallets(nodeConfig, BenchStore.pluginConfig(store), counts, inFlight);
        return NamedValues.empty();
    }

    private Wallets wallets() {
        return Objects.requireNonNull(wallets, "start must be the first command");
    }

    private NamedValues write(NamedValues request) throws InterruptedException, ExecutionException {
        int writes = request.getInt("writes");
        return askAll(request, id -> depositInSequence(id, writes));
    }

    /** Continues on the completing thread, because Pekko's stages would otherwise use the common pool. */
    private CompletableFuture<Long> depositInSequence(String id, int writes) {
        CompletableFuture<Long> balance = wallets().deposit(id);
        return writes == 1
                ? balance
                : balance.thenComposeAsync(previous -> depositInSequence(id, writes - 1), Runnable::run);
    }

    /**
     * Runs the operation once for each id, and checks that every id is activated and returns the expected balance. The
     * wall time ends with the last reply. If entities are passivated, the CPU time ends when all have left memory.
     */
    private NamedValues askAll(NamedValues request, Function<String, CompletableFuture<Long>> operation)
            throws InterruptedException, ExecutionException {
        String prefix = request.getString("prefix");
        int entities = request.getInt("entities");
        int stride = request.getInt("stride");
        long expected = request.getInt("balance");
        Semaphore window = new Semaphore(inFlight);
        AtomicReference<Throwable> firstFailure = new AtomicReference<>();
        long activationsBefore = counts.activations().get();
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        for (int index = 0; index < entities && firstFailure.get() == null; index++) {
            String id = prefix + index * stride;
            window.acquire();
            var unused = operation
                    .apply(id)
                    .whenCompleteAsync(
                            (balance, failure) -> {
                                if (failure != null) {
                                    firstFailure.compareAndSet(null, failure);
                                } else if (balance != expected) {
                                    firstFailure.compareAndSet(
                                            null,
                                            new IllegalStateException(
                                                    "[" + id + "] returned " + balance + " instead of " + expected));
                                }
                                window.release();
                            },
                            Runnable::run);
        }
        window.acquire(inFlight);
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        if (firstFailure.get() != null) {
            throw new ExecutionException(firstFailure.get());
        }
        long activations = counts.activations().get() - activationsBefore;
        if (activations < entities) {
            throw new IllegalStateException("Only " + activations + " of " + entities + " entities were activated");
        }
        if (!BenchNodeConfig.fromParams(params).passivateAfter().equals(BenchNodeConfig.NO_PASSIVATION)) {
            awaitPassivation();
        }
        return NamedValues.empty()
                .with("rate", entities / seconds)
                .with("cpu", (HostMachine.processCpuNanos() - cpuBefore) / 1e3 / entities);
    }

    private void awaitPassivation() throws InterruptedException {
        long startNanos = System.nanoTime();
        while (counts.inMemory() > 0) {
            if (System.nanoTime() - startNanos > PASSIVATION_TIMEOUT.toNanos()) {
                throw new IllegalStateException(counts.inMemory() + " entities were not passivated");
            }
            Thread.sleep(20);
        }
    }
}
