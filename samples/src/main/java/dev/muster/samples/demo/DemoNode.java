package dev.muster.samples.demo;

import dev.muster.faults.machine.Arguments;
import dev.muster.harness.Jvm;
import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.Routes;
import dev.muster.samples.Counter;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** One node of the demo: a counter entity, a replicated counter, presence, and the page that shows them. */
public final class DemoNode {
    /** What a node prints once it is up, followed by its addresses and its {@link NodeId}. */
    static final String READY = "READY";
    /** What whoever started the node writes when another one's process has ended, followed by that one's {@link NodeId}. */
    static final String ENDED = "ENDED";

    private static final long CLOSING_SECONDS = 5;

    private DemoNode() {}

    /**
     * Runs a node until it is told to end.
     *
     * @param arguments see {@code ./muster node --help}
     * @throws InterruptedException if the main thread is interrupted while the node runs
     */
    public static void main(String[] arguments) throws InterruptedException {
        NodeOptions options = Arguments.readOrExit(new NodeOptions(), arguments);
        CountDownLatch end = new CountDownLatch(1);
        AtomicReference<@Nullable Node> running = new AtomicReference<>();
        if (options.endsWithParent) {
            followParent(running, end);
        }
        AtomicReference<@Nullable DemoPages> served = new AtomicReference<>();
        Node node = builder(options, System.getenv())
                .entity(Counter.class, Counter::new)
                .web(options.webPort(System.getenv()), (Node started, Routes routes) -> {
                    DemoPages pages = new DemoPages(started, options.name);
                    pages.addTo(routes);
                    served.set(pages);
                })
                .startOrExit();
        DemoPages pages = served.get();
        if (pages == null) {
            throw new AssertionError("the node is up but was not asked for its pages");
        }
        pages.announce();
        running.set(node);
        NodeId self = node.self().node();
        System.out.println(READY + " " + self.address() + " " + node.webAddress() + " " + self);
        System.out.flush();
        end.await();
        pages.close();
        node.close();
    }

    /** What the command line does not say is left to the settings, but for the folder: that of the demo, if there is one. */
    private static Node.Builder builder(NodeOptions options, Map<String, String> environment) {
        Node.Builder builder = Node.named("demo");
        if (options.port != null) {
            builder.port(options.port);
        }
        if (options.seeds != null) {
            builder.seeds(options.seeds.toArray(String[]::new));
        }
        String demo = System.getProperty("muster.demo.folder");
        if (options.data != null) {
            builder.data(options.data);
        } else if (demo != null && !environment.containsKey("MUSTER_DATA")) {
            builder.data(Path.of(demo, "data"));
        }
        return builder;
    }

    /**
     * Takes what the parent writes to standard input. Ends the process soon after that has ended, even if closing the node hangs or it is still
     * starting.
     */
    private static void followParent(AtomicReference<@Nullable Node> running, CountDownLatch end) {
        Thread watcher = new Thread(
                () -> {
                    Jvm.followParent(line -> heed(line, running.get()));
                    end.countDown();
                    try {
                        TimeUnit.SECONDS.sleep(CLOSING_SECONDS);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    Runtime.getRuntime().halt(0);
                },
                "demo-parent-watch");
        watcher.setDaemon(true);
        watcher.start();
    }

    /** The parent sees at once that a process has ended, whatever proxy stands before the node. */
    private static void heed(String line, @Nullable Node node) {
        if (node != null) {
            node.membership().members().stream()
                    .map(Member::node)
                    .filter(other -> line.equals(ENDED + " " + other))
                    .forEach(node.membership()::ended);
        }
    }
}
