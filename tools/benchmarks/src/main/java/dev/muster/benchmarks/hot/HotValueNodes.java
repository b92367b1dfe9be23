package dev.muster.benchmarks.hot;

import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.crdt.Level;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * The child JVM of the {@code hot} case: three nodes connected by TCP. Each client looks up the value on one of the
 * nodes and adds 1.
 */
public final class HotValueNodes {
    private static final int MAX_IN_FLIGHT = 2000;
    private static final Duration ASK_TIMEOUT = Duration.ofMinutes(1);

    private final List<Node> nodes = new ArrayList<>();
    private int runs;

    /** An entity that keeps a sum in memory only, which is the fastest an entity can be. */
    public static final class Sum extends Entity<Sum> {
        private long total;

        /** Adds the amount. The reply is the new total. */
        public record Add(long amount) implements Request<Sum, Long> {}

        Sum() {
            on(Add.class, add -> {
                total += add.amount();
                return reply(total);
            });
        }
    }

    private HotValueNodes(Path data) {
        while (nodes.size() < 3) {
            nodes.add(Node.named("bench")
                    .data(data)
                    .durableKeys("durable")
                    .seeds(nodes.stream()
                            .limit(1)
                            .map(first -> first.self().node().address())
                            .toArray(String[]::new))
                    .entity(Sum.class, Sum::new, EntitySettings.defaults().withAskTimeout(ASK_TIMEOUT))
                    .start());
        }
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            HotValueNodes hot =
                    new HotValueNodes(Path.of(NamedValues.parse(arguments[0]).getString("data")));
            return new ChildCommandServer()
                    .on(
                            "counter",
                            request -> hot.measureCounter("counter", request.getInt("clients"), List.of(Level.ALL)))
                    .on(
                            "durable",
                            request -> hot.measureCounter(
                                    "durable", request.getInt("clients"), List.of(Level.ALL, Level.STORED)))
                    .on("entity", request -> hot.measureEntity(request.getInt("clients")));
        });
    }

    private NamedValues measureCounter(String keyPrefix, int clients, List<Level> flushLevels) {
        String key = keyPrefix + ++runs;
        NamedValues result = measure(() -> {
            for (int client = 0; client < clients; client++) {
                nodes.get(client % nodes.size()).counters().get(key).increment();
            }
            for (Level level : flushLevels) {
                nodes.forEach(node ->
                        node.flush(level, ASK_TIMEOUT).toCompletableFuture().join());
            }
        });
        nodes.forEach(node -> requireTotal(clients, node.counters().get(key).value()));
        return result;
    }

    private NamedValues measureEntity(int clients) {
        String id = "sum" + ++runs;
        nodes.forEach(node -> node.entity(Sum.class, id).await(new Sum.Add(0)));
        Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
        NamedValues result = measure(() -> {
            for (int client = 0; client < clients; client++) {
                permits.acquireUninterruptibly();
                nodes.get(client % nodes.size())
                        .entity(Sum.class, id)
                        .ask(new Sum.Add(1))
                        .whenCompleteAsync((total, failure) -> permits.release(), TargetEntity.DIRECT_EXECUTOR);
            }
            permits.acquireUninterruptibly(MAX_IN_FLIGHT);
        });
        requireTotal(clients, nodes.get(0).entity(Sum.class, id).await(new Sum.Add(0)));
        return result;
    }

    private NamedValues measure(Runnable work) {
        long recordsBefore = totalWrittenEvents();
        long startNanos = System.nanoTime();
        work.run();
        return NamedValues.empty()
                .with("millis", (System.nanoTime() - startNanos) / 1e6)
                .with("records", totalWrittenEvents() - recordsBefore);
    }

    private long totalWrittenEvents() {
        return nodes.stream()
                .mapToLong(node -> JournalMetrics.of(node.system()).writtenEvents())
                .sum();
    }

    private static void requireTotal(int clients, long total) {
        if (total != clients) {
            throw new IllegalStateException("the sum must be " + clients + ", was " + total);
        }
    }
}
