package dev.muster.benchmarks.delivery;

import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code delivery} case: a single-node cluster that transfers money between purses. */
public final class DeliveryNode {
    private static final int MAX_IN_FLIGHT = 500;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(60);

    private DeliveryNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        NamedValues params = NamedValues.parse(arguments[0]);
        ChildCommandServer.serve(() -> {
            Node node = Node.named("bench")
                    .data(Path.of(params.getString("data")))
                    .entity(Purse.class, Purse::new, EntitySettings.defaults().withAskTimeout(ASK_TIMEOUT))
                    .start();
            return new ChildCommandServer().on("move", request -> runTransfers(node, request));
        });
    }

    /**
     * Runs {@code count} transfers between random purses. The clock stops when all outbox messages have been delivered.
     */
    private static NamedValues runTransfers(Node node, NamedValues request) throws InterruptedException {
        int count = request.getInt("count");
        int purses = request.getInt("entities");
        SplittableRandom random = new SplittableRandom(request.getInt("round"));
        Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        for (int index = 0; index < count; index++) {
            permits.acquire();
            String from = "p" + random.nextInt(purses);
            String to = "p" + random.nextInt(purses);
            transfer(node, request.getString("way"), from, to, request.getInt("round") + "-" + index)
                    .whenCompleteAsync(
                            (cents, failed) -> {
                                if (failed != null) {
                                    failure.compareAndSet(null, failed);
                                }
                                permits.release();
                            },
                            TargetEntity.DIRECT_EXECUTOR);
        }
        permits.acquire(MAX_IN_FLIGHT);
        while (!node.unanswered(Purse.class).isEmpty()) {
            Thread.sleep(1);
        }
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("A transfer failed: " + failed, failed);
        }
        return NamedValues.empty()
                .with("rate", count / ((System.nanoTime() - startNanos) / 1e9))
                .with("cpu", (HostMachine.processCpuNanos() - cpuBefore) / 1e3 / count);
    }

    private static CompletionStage<Long> transfer(
            Node node, String method, String from, String to, String idempotencyKey) {
        EntityRef<Purse> source = node.entity(Purse.class, from);
        EntityRef<Purse> destination = node.entity(Purse.class, to);
        return switch (method) {
            case "requests" ->
                source.ask(new Purse.Move(-1)).thenCompose(balance -> destination.ask(new Purse.Move(1)));
            case "once" ->
                source.once(idempotencyKey + "-out")
                        .ask(new Purse.Move(-1))
                        .thenCompose(balance ->
                                destination.once(idempotencyKey + "-in").ask(new Purse.Move(1)));
            case "sends" -> source.ask(new Purse.Send(to, 1));
            default -> throw new IllegalArgumentException("Unknown transfer method [" + method + "]");
        };
    }
}
