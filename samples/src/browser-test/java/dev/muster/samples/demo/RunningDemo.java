package dev.muster.samples.demo;

import dev.muster.runtime.web.WebServer;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The demo as {@code ./muster demo} runs it, with partitions that need no root. */
final class RunningDemo implements AutoCloseable {
    /** The JVM flags of the nodes that are started next. */
    final List<String> nodeFlags = new CopyOnWriteArrayList<>(DemoControls.NODE_FLAGS);

    final DemoCluster cluster;
    final DemoControls controls;
    /** Idle until a test starts them. */
    final SimulatedVisitors visitors;

    private final WebServer server;

    RunningDemo(Path folder) throws Exception {
        this(folder, DemoStore.FILE);
    }

    RunningDemo(Path folder, DemoStore store) throws Exception {
        cluster = new DemoCluster(folder, DemoNetwork.open(DemoNetwork.Mode.PROXY), store, () -> nodeFlags);
        cluster.startInitialNodes();
        visitors = new SimulatedVisitors(cluster);
        controls = new DemoControls(cluster, System.out);
        server = ControlServer.start(controls, visitors);
    }

    URI page() {
        return server.address();
    }

    DemoNodeProcess process(String name) {
        return cluster.allNodes().stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    boolean reachesThreeMembers(DemoNodeProcess node) {
        try {
            return node.state() == DemoNodeProcess.State.RUNNING
                    && cluster.client(node).fetchState().stream()
                                    .flatMap(state -> state.members().stream())
                                    .filter(member -> member.reachable()
                                            && member.status().equals("up"))
                                    .count()
                            == 3;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        visitors.close();
        server.close();
        cluster.close();
    }
}
