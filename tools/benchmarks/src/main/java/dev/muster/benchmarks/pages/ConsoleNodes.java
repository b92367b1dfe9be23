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

/**
 * The child JVM of the {@code pages} case. It runs one or more nodes and populates every section of the first node's
 * console.
 */
public final class ConsoleNodes {
    private static final int ENTITIES = 10_000;
    private static final int SESSIONS = 500;
    private static final int TOPICS = 20;
    private static final int MAX_IN_FLIGHT = 500;

    private final List<Node> nodes = new ArrayList<>();

    /** An entity that only replies. */
    public static final class Echo extends Entity<Echo> {
        /** A request whose reply is always 0. */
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

    /** Runs in the child JVM and serves commands from the parent process. */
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

    /**
     * Sends a burst of requests. Their rates decay over minutes, so the console still shows hot entities while the node
     * is idle.
     */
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

    /**
     * Sleeps, and returns the CPU usage of the process and of its HTTP threads during that time, in percent of one
     * core.
     */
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
                // a terminated thread reports -1
                .mapToLong(thread -> Math.max(0, pagesAfter[thread] - pagesBefore[thread]))
                .sum();
        return NamedValues.empty()
                .with("process", (processCpuNanos() - processBefore) * percent)
                .with("pages", pagesNanos * percent);
    }

    @SuppressWarnings("deprecation") // threadId() requires Java 19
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
