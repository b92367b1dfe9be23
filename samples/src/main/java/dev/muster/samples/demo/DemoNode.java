package dev.muster.samples.demo;

import dev.muster.faults.machine.CommandLineParser;
import dev.muster.harness.ChildJvm;
import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.Routes;
import dev.muster.samples.Counter;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One node of the demo. It hosts a counter entity, replicated data and presence, and serves the page that shows
 * them.
 */
public final class DemoNode {
    /**
     * Starts the line that a node prints once it is up. Its cluster address, page address and {@link NodeId} follow.
     */
    static final String READY = "READY";
    /**
     * Starts the line that the parent process writes when another node has exited. That node's {@link NodeId} follows.
     */
    static final String ENDED = "ENDED";
    /** Starts the line with which the parent process announces the address of its own page. */
    static final String LAUNCHER = "LAUNCHER";

    private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

    private DemoNode() {}

    /**
     * Runs a node until it is stopped.
     *
     * @param arguments see {@code ./muster node --help}
     * @throws InterruptedException if the main thread is interrupted while the node runs
     */
    public static void main(String[] arguments) throws InterruptedException {
        NodeOptions options = CommandLineParser.parseOrExit(new NodeOptions(), arguments);
        CountDownLatch stopSignal = new CountDownLatch(1);
        AtomicReference<@Nullable Node> runningNode = new AtomicReference<>();
        AtomicReference<@Nullable String> launcher = new AtomicReference<>();
        if (options.endsWithParent) {
            startParentWatcher(runningNode, launcher, stopSignal);
        }
        AtomicReference<@Nullable DemoPages> servedPages = new AtomicReference<>();
        Node node = configureNode(options, System.getenv())
                .entity(Counter.class, Counter::new, EntitySettings.defaults().withGroupCommit())
                .web(options.webPort(System.getenv()), (Node started, Routes routes) -> {
                    DemoPages pages = new DemoPages(started, options.name, () -> Optional.ofNullable(launcher.get()));
                    pages.registerRoutes(routes);
                    servedPages.set(pages);
                })
                .startOrExit();
        DemoPages pages = servedPages.get();
        if (pages == null) {
            throw new AssertionError("The node started without registering its web routes");
        }
        pages.announce();
        runningNode.set(node);
        NodeId self = node.self().node();
        System.out.println(READY + " " + self.address() + " " + node.webAddress() + " " + self);
        System.out.flush();
        stopSignal.await();
        pages.close();
        node.close();
    }

    /**
     * Applies the command-line options. Omitted options fall back to the node's configuration, except that the data
     * directory defaults to the demo's.
     */
    private static Node.Builder configureNode(NodeOptions options, Map<String, String> environment) {
        Node.Builder builder = Node.named("demo");
        if (options.port != null) {
            builder.port(options.port);
        }
        if (options.seeds != null) {
            builder.seeds(options.seeds.toArray(String[]::new));
        }
        String demoDirectory = System.getProperty("muster.demo.folder");
        if (options.data != null) {
            builder.data(options.data);
        } else if (demoDirectory != null && !environment.containsKey("MUSTER_DATA")) {
            builder.data(Path.of(demoDirectory, "data"));
        }
        return builder;
    }

    /**
     * Handles the lines that the parent process writes to standard input. When the input closes, the node stops. If it
     * is still starting, or the parent is gone, the process exits within a few seconds in any case.
     */
    private static void startParentWatcher(
            AtomicReference<@Nullable Node> runningNode,
            AtomicReference<@Nullable String> launcher,
            CountDownLatch stopSignal) {
        Optional<ProcessHandle> parent = ProcessHandle.current().parent();
        Thread watcher = new Thread(
                () -> {
                    ChildJvm.readParentLines(line -> {
                        if (line.startsWith(LAUNCHER + " ")) {
                            launcher.set(line.substring(LAUNCHER.length() + 1));
                        } else {
                            markReportedMemberExited(line, runningNode.get());
                        }
                    });
                    stopSignal.countDown();
                    try {
                        // A node that is cut off needs longer, because it hands over its writes last.
                        do {
                            TimeUnit.SECONDS.sleep(SHUTDOWN_TIMEOUT_SECONDS);
                        } while (runningNode.get() != null
                                && parent.filter(ProcessHandle::isAlive).isPresent());
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    Runtime.getRuntime().halt(0);
                },
                "demo-parent-watch");
        watcher.setDaemon(true);
        watcher.start();
    }

    /**
     * Marks the member that the line names as exited. The parent sees an exit immediately, even when a proxy hides it
     * from other nodes.
     */
    private static void markReportedMemberExited(String line, @Nullable Node node) {
        if (node != null) {
            node.membership().members().stream()
                    .map(Member::node)
                    .filter(other -> line.equals(ENDED + " " + other))
                    .forEach(node.membership()::ended);
        }
    }
}
