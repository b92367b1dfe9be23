package dev.muster.benchmarks.pages;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Nodes in one JVM, of which the first has something in each part of its console. */
public final class ConsoleNodes {
    private static final int ENTITIES = 10_000;
    private static final int SESSIONS = 500;
    private static final int TOPICS = 20;
    private static final int MAX_IN_FLIGHT = 500;

    private final List<Node> nodes = new ArrayList<>();

    /** Only answers. */
    public static final class Echo extends Entity<Echo> {
        /** Answered with 0. */
        public record Call() implements Request<Echo, Integer> {}

        Echo() {
            on(Call.class, call -> reply(0));
        }
    }

    private ConsoleNodes(NamedValues params) {
        String seed = params.getString("seed");
        EntitySettings settings = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(2));
        while (nodes.size() < params.getInt("nodes")) {
            nodes.add(Node.named("bench")
                    .data(Path.of(params.getString("data")))
                    .settings(Map.of("muster.web-token-file", params.getString("token")))
                    .seeds(seed.equals("none") ? new String[0] : new String[] {seed})
                    .profile(Profile.LAN)
                    .shards(params.getInt("shards"))
                    .entity(Echo.class, Echo::new, settings)
                    .web(0)
                    .start());
        }
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            ConsoleNodes consoleNodes = new ConsoleNodes(NamedValues.parse(arguments[0]));
            Node first = consoleNodes.nodes.get(0);
            return new ChildCommandServer()
                    .on(
                            "addresses",
                            request -> NamedValues.empty()
                                    .with("seed", first.self().node().address())
                                    .with("web", first.webAddress()))
                    .on("fill", request -> populateConsole(first))
                    .on("heat", request -> generateEntityTraffic(first))
                    .on("rest", request -> measureIdleCpu(request.getInt("seconds")));
        });
    }

    private static NamedValues populateConsole(Node node) {
        for (int session = 0; session < SESSIONS; session++) {
            var unused = node.presence("room-" + session % TOPICS).join("user-" + session, Map.of("device", "phone"));
            node.timeline().record("bench", "user-" + session + " joined");
        }
        return generateEntityTraffic(node);
    }

    /** Rates fade over minutes, so the console has hot entities to show while the node rests. */
    private static NamedValues generateEntityTraffic(Node node) {
        for (int from = 0; from < ENTITIES; from += MAX_IN_FLIGHT) {
            CompletableFuture.allOf(IntStream.range(from, from + MAX_IN_FLIGHT)
                            .mapToObj(number -> "entity-" + (number % 2 == 0 ? number % 20 : number))
                            .map(id -> node.entity(Echo.class, id)
                                    .ask(new Echo.Call())
                                    .toCompletableFuture())
                            .toArray(CompletableFuture<?>[]::new))
                    .exceptionally(rejectedOnBusyMachine -> null)
                    .join();
        }
        if (node.hot(Echo.class).isEmpty()) {
            throw new IllegalStateException("No entity on this node received a message");
        }
        return NamedValues.empty();
    }

    /** The share of a core, in percent, that the process takes, and the threads of its pages. */
    private static NamedValues measureIdleCpu(int seconds) throws InterruptedException {
        List<Thread> httpThreads = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("muster-(web|events).*|HTTP-Dispatcher"))
                .toList();
        long[] pagesBefore = threadCpuNanos(httpThreads);
        long processBefore = processCpuNanos();
        long startNanos = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        double percent = 100.0 / (System.nanoTime() - startNanos);
        long[] pagesAfter = threadCpuNanos(httpThreads);
        long pagesNanos = IntStream.range(0, httpThreads.size())
                .mapToLong(thread -> Math.max(0, pagesAfter[thread] - pagesBefore[thread])) // -1 of one that has ended
                .sum();
        return NamedValues.empty()
                .with("process", (processCpuNanos() - processBefore) * percent)
                .with("pages", pagesNanos * percent);
    }

    @SuppressWarnings("deprecation") // threadId() comes only with Java 19
    private static long[] threadCpuNanos(List<Thread> threads) {
        ThreadMXBean bean = ManagementFactory.getThreadMXBean();
        return threads.stream()
                .mapToLong(thread -> bean.getThreadCpuTime(thread.getId()))
                .toArray();
    }

    private static long processCpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }
}
