package dev.muster.benchmarks.delivery;

import dev.muster.benchmarks.load.Target;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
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

/** A cluster of one node, in which money moves. */
public final class DeliveryNode {
    private static final int AT_ONCE = 500;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private DeliveryNode() {}

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Words words = Words.parse(arguments[0]);
        Commands.serve(() -> {
            Node node = Node.named("bench")
                    .data(Path.of(words.text("data")))
                    .entity(Purse.class, Purse::new, EntitySettings.defaults().withAskTimeout(PATIENCE))
                    .start();
            return new Commands().on("move", order -> move(node, order));
        });
    }

    /** Moves money so many times between purses; over when all of it has arrived. */
    private static Words move(Node node, Words order) throws InterruptedException {
        int count = order.number("count");
        int purses = order.number("entities");
        SplittableRandom random = new SplittableRandom(order.number("round"));
        Semaphore free = new Semaphore(AT_ONCE);
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        long cpuBefore = Machine.cpuNanos();
        long beginNanos = System.nanoTime();
        for (int index = 0; index < count; index++) {
            free.acquire();
            String from = "p" + random.nextInt(purses);
            String to = "p" + random.nextInt(purses);
            one(node, order.text("way"), from, to, order.number("round") + "-" + index)
                    .whenCompleteAsync(
                            (cents, failed) -> {
                                if (failed != null) {
                                    failure.compareAndSet(null, failed);
                                }
                                free.release();
                            },
                            Target.DIRECT);
        }
        free.acquire(AT_ONCE);
        while (!node.unanswered(Purse.class).isEmpty()) {
            Thread.sleep(1);
        }
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("money did not move: " + failed, failed);
        }
        return Words.none()
                .with("rate", count / ((System.nanoTime() - beginNanos) / 1e9))
                .with("cpu", (Machine.cpuNanos() - cpuBefore) / 1e3 / count);
    }

    private static CompletionStage<Long> one(Node node, String way, String from, String to, String key) {
        EntityRef<Purse> giver = node.entity(Purse.class, from);
        EntityRef<Purse> taker = node.entity(Purse.class, to);
        return switch (way) {
            case "requests" -> giver.ask(new Purse.Move(-1)).thenCompose(left -> taker.ask(new Purse.Move(1)));
            case "once" ->
                giver.once(key + "-out")
                        .ask(new Purse.Move(-1))
                        .thenCompose(left -> taker.once(key + "-in").ask(new Purse.Move(1)));
            case "sends" -> giver.ask(new Purse.Send(to, 1));
            default -> throw new IllegalArgumentException("money does not move by " + way);
        };
    }
}
