package dev.muster.testkit;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.testkit.network.LoopbackPorts;
import dev.muster.testkit.process.TargetFactory;
import dev.muster.testkit.process.WarmupRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The warm-up run that determines which classes go into the class data sharing archive. Two nodes form a cluster in one
 * JVM, increment a replicated counter and host an entity. A single node would not load the classes that connect, join
 * and replicate, and without a logging configuration file the 600 or so classes that parse it would be missing too.
 *
 * @param dataDirectory the nodes' data directory, which is emptied first
 */
record ClusterWarmup(String dataDirectory) implements TargetFactory<AutoCloseable> {
    static final Path CACHE_DIRECTORY =
            TestDirectories.moduleDirectory().resolve("target").resolve("cluster-cache");

    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    static final WarmupRun INSTANCE =
            new WarmupRun(new ClusterWarmup(CACHE_DIRECTORY.resolve("rehearsal").toString()), CACHE_DIRECTORY);

    @Override
    public AutoCloseable start() throws IOException {
        TestDirectories.recreate(Path.of(dataDirectory));
        NodeLogging.configureForWarmup();
        Node first = startNode("n1", List.of());
        Node second = startNode("n2", List.of(first.self().node().address()));
        first.entity(WarmupCounter.class, "any").await(new WarmupCounter.Increment());
        second.entity(WarmupCounter.class, "any").await(new WarmupCounter.Increment());
        second.counters().get("plays").increment();
        return () -> {
            second.close();
            first.close();
        };
    }

    private Node startNode(String name, List<String> seeds) {
        return new TestNodeFactory(
                        name,
                        LoopbackPorts.HOST,
                        0,
                        seeds,
                        JOIN_TIMEOUT,
                        dataDirectory,
                        null,
                        List.of(WarmupCounter.class),
                        Profile.LOCAL,
                        NodeSetup.Plain.class)
                .start();
    }

    /** A minimal event-sourced entity that exercises sharding and persistence. */
    static final class WarmupCounter extends EventSourcedEntity<WarmupCounter, Integer, WarmupCounter.Incremented> {
        record Increment() implements Request<WarmupCounter, Integer> {}

        record Incremented() {}

        WarmupCounter() {
            super(0);
            on(Increment.class, increment -> persist(new Incremented()).thenReply(count -> count));
        }

        @Override
        protected Integer apply(Integer count, Incremented event) {
            return count + 1;
        }
    }
}
