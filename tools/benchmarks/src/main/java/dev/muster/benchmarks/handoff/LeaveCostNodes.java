package dev.muster.benchmarks.handoff;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** The three nodes of the {@code leave} case. They share a JVM, so that its CPU time is that of the whole cluster. */
public final class LeaveCostNodes {
    private static final Duration SETTLE_TIME = Duration.ofSeconds(3);

    private final List<TrivialTypes.Type<?>> types;
    private final int entities;
    private final List<Node> nodes = new ArrayList<>();

    private LeaveCostNodes(NamedValues params) {
        types = TrivialTypes.ALL.subList(0, params.getInt("types"));
        entities = params.getInt("entities");
        for (int index = 0; index < 3; index++) {
            Node.Builder builder =
                    Node.named("bench").profile(Profile.LAN).host("127.0.0.1").port(0);
            types.forEach(type -> type.addTo(builder));
            nodes.add((index == 0
                            ? builder
                            : builder.seeds(nodes.get(0).self().node().address()))
                    .start());
        }
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            LeaveCostNodes cluster = new LeaveCostNodes(NamedValues.parse(arguments[0]));
            return new ChildCommandServer().on("leave", request -> cluster.measureLeave());
        });
    }

    private NamedValues measureLeave() throws InterruptedException {
        Thread.sleep(SETTLE_TIME.toMillis());
        askAll();
        Thread.sleep(SETTLE_TIME.toMillis());
        double before = cpuSeconds();
        long startNanos = System.nanoTime();
        nodes.get(0).close();
        NamedValues cost = NamedValues.empty()
                .with("leave", cpuSeconds() - before)
                .with("seconds", (System.nanoTime() - startNanos) / 1e9);
        askAll();
        return cost.with("total", cpuSeconds() - before);
    }

    private void askAll() {
        IntStream.range(0, entities)
                .mapToObj(id -> types.get(id % types.size()).ask(nodes.get(1), "e" + id))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static double cpuSeconds() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
    }
}
