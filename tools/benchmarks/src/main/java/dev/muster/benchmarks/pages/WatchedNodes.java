package dev.muster.benchmarks.pages;

import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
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
public final class WatchedNodes {
    private static final int ENTITIES = 10_000;
    private static final int SESSIONS = 500;
    private static final int TOPICS = 20;
    private static final int AT_ONCE = 500;

    private final List<Node> nodes = new ArrayList<>();

    /** Only answers. */
    public static final class Echo extends Entity<Echo> {
        /** Answered with 0. */
        public record Call() implements Request<Echo, Integer> {}

        Echo() {
            on(Call.class, call -> reply(0));
        }
    }

    private WatchedNodes(Words plan) {
        String seed = plan.text("seed");
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(2));
        while (nodes.size() < plan.number("nodes")) {
            nodes.add(Node.named("bench")
                    .data(Path.of(plan.text("data")))
                    .settings(Map.of("muster.web-token-file", plan.text("token")))
                    .seeds(seed.equals("none") ? new String[0] : new String[] {seed})
                    .profile(Profile.LAN)
                    .shards(plan.number("shards"))
                    .entity(Echo.class, Echo::new, patient)
                    .web(0)
                    .start());
        }
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> {
            WatchedNodes watched = new WatchedNodes(Words.parse(arguments[0]));
            Node first = watched.nodes.get(0);
            return new Commands()
                    .on(
                            "addresses",
                            order -> Words.none()
                                    .with("seed", first.self().node().address())
                                    .with("web", first.webAddress()))
                    .on("fill", order -> fill(first))
                    .on("heat", order -> heat(first))
                    .on("rest", order -> rest(order.number("seconds")));
        });
    }

    private static Words fill(Node node) {
        for (int session = 0; session < SESSIONS; session++) {
            var unused = node.presence("room-" + session % TOPICS).join("user-" + session, Map.of("device", "phone"));
            node.timeline().record("bench", "user-" + session + " has come");
        }
        return heat(node);
    }

    /** Rates fade over minutes, so the console has hot entities to show while the node rests. */
    private static Words heat(Node node) {
        for (int from = 0; from < ENTITIES; from += AT_ONCE) {
            CompletableFuture.allOf(IntStream.range(from, from + AT_ONCE)
                            .mapToObj(number -> "entity-" + (number % 2 == 0 ? number % 20 : number))
                            .map(id -> node.entity(Echo.class, id)
                                    .ask(new Echo.Call())
                                    .toCompletableFuture())
                            .toArray(CompletableFuture<?>[]::new))
                    .exceptionally(refusedOnABusyMachine -> null)
                    .join();
        }
        if (node.hot(Echo.class).isEmpty()) {
            throw new IllegalStateException("no entity of this node has got a message");
        }
        return Words.none();
    }

    /** The share of a core, in percent, that the process takes, and the threads of its pages. */
    private static Words rest(int seconds) throws InterruptedException {
        List<Thread> pages = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("muster-(web|events).*|HTTP-Dispatcher"))
                .toList();
        long[] pagesBefore = threadNanos(pages);
        long processBefore = processNanos();
        long beginNanos = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        double percent = 100.0 / (System.nanoTime() - beginNanos);
        long[] pagesAfter = threadNanos(pages);
        long pagesNanos = IntStream.range(0, pages.size())
                .mapToLong(thread -> Math.max(0, pagesAfter[thread] - pagesBefore[thread])) // -1 of one that has ended
                .sum();
        return Words.none()
                .with("process", (processNanos() - processBefore) * percent)
                .with("pages", pagesNanos * percent);
    }

    @SuppressWarnings("deprecation") // threadId() comes only with Java 19
    private static long[] threadNanos(List<Thread> threads) {
        ThreadMXBean bean = ManagementFactory.getThreadMXBean();
        return threads.stream()
                .mapToLong(thread -> bean.getThreadCpuTime(thread.getId()))
                .toArray();
    }

    private static long processNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }
}
