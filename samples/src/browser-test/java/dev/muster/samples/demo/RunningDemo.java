package dev.muster.samples.demo;

import dev.muster.runtime.web.WebServer;
import java.net.URI;
import java.nio.file.Path;

/** The demo as {@code ./muster demo} runs it, with partitions that need no root. */
final class RunningDemo implements AutoCloseable {
    final DemoCluster cluster;
    /** Idle until a test starts them. */
    final SimulatedVisitors visitors;

    private final WebServer server;

    RunningDemo(Path folder) throws Exception {
        cluster = new DemoCluster(
                folder, DemoNetwork.open(DemoNetwork.Mode.PROXY), DemoStore.FILE, () -> DemoControls.NODE_FLAGS);
        cluster.startInitialNodes();
        visitors = new SimulatedVisitors(cluster);
        server = ControlServer.start(new DemoControls(cluster, System.out), visitors);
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

    @Override
    public void close() {
        visitors.close();
        server.close();
        cluster.close();
    }
}
