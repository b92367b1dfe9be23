package dev.muster.benchmarks.hot;

import dev.muster.benchmarks.load.Target;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
import dev.muster.crdt.Level;
import dev.muster.persistence.JournalMetrics;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/** Three nodes in one JVM, connected by TCP. Each client looks the value up on one of them, and adds 1. */
public final class HotNodes {
    private static final int AT_ONCE = 2000;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final List<Node> nodes = new ArrayList<>();
    private int runs;

    /** A sum in memory: the fastest that an entity can be. */
    public static final class Sum extends Entity<Sum> {
        private long total;

        /** Answered with the total. */
        public record Add(long amount) implements Request<Sum, Long> {}

        Sum() {
            on(Add.class, add -> {
                total += add.amount();
                return reply(total);
            });
        }
    }

    private HotNodes(Path data) {
        while (nodes.size() < 3) {
            nodes.add(Node.named("bench")
                    .data(data)
                    .durableKeys("durable")
                    .seeds(nodes.stream()
                            .limit(1)
                            .map(first -> first.self().node().address())
                            .toArray(String[]::new))
                    .entity(Sum.class, Sum::new, EntitySettings.defaults().withAskTimeout(PATIENCE))
                    .start());
        }
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> {
            HotNodes hot = new HotNodes(Path.of(Words.parse(arguments[0]).text("data")));
            return new Commands()
                    .on("counter", order -> hot.count("counter", order.number("clients"), List.of(Level.ALL)))
                    .on(
                            "durable",
                            order -> hot.count("durable", order.number("clients"), List.of(Level.ALL, Level.STORED)))
                    .on("entity", order -> hot.ask(order.number("clients")));
        });
    }

    private Words count(String prefix, int clients, List<Level> levels) {
        String key = prefix + ++runs;
        Words found = timed(() -> {
            for (int client = 0; client < clients; client++) {
                nodes.get(client % nodes.size()).counters().get(key).increment();
            }
            for (Level level : levels) {
                nodes.forEach(node ->
                        node.flush(level, PATIENCE).toCompletableFuture().join());
            }
        });
        nodes.forEach(node -> requireAll(clients, node.counters().get(key).value()));
        return found;
    }

    private Words ask(int clients) {
        String id = "sum" + ++runs;
        nodes.forEach(node -> node.entity(Sum.class, id).await(new Sum.Add(0)));
        Semaphore free = new Semaphore(AT_ONCE);
        Words found = timed(() -> {
            for (int client = 0; client < clients; client++) {
                free.acquireUninterruptibly();
                nodes.get(client % nodes.size())
                        .entity(Sum.class, id)
                        .ask(new Sum.Add(1))
                        .whenCompleteAsync((total, failure) -> free.release(), Target.DIRECT);
            }
            free.acquireUninterruptibly(AT_ONCE);
        });
        requireAll(clients, nodes.get(0).entity(Sum.class, id).await(new Sum.Add(0)));
        return found;
    }

    private Words timed(Runnable work) {
        long recordsBefore = records();
        long beginNanos = System.nanoTime();
        work.run();
        return Words.none()
                .with("millis", (System.nanoTime() - beginNanos) / 1e6)
                .with("records", records() - recordsBefore);
    }

    private long records() {
        return nodes.stream()
                .mapToLong(node -> JournalMetrics.of(node.system()).writtenEvents())
                .sum();
    }

    private static void requireAll(int clients, long total) {
        if (total != clients) {
            throw new IllegalStateException("the sum must be " + clients + ", was " + total);
        }
    }
}
