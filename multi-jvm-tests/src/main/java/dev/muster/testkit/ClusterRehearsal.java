package dev.muster.testkit;

import dev.muster.runtime.Node;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.testkit.network.Ports;
import dev.muster.testkit.process.Rehearsal;
import dev.muster.testkit.process.TargetStart;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Two nodes that form a cluster in one JVM, count and host an entity, to learn once which classes every node loads: one node
 * alone would load none of those that connect, join and replicate, and without a file of settings for logs none of the six
 * hundred that read it.
 *
 * @param folder for the data of the nodes; emptied first
 */
record ClusterRehearsal(String folder) implements TargetStart<AutoCloseable> {
    static final Path CACHE = Folders.module().resolve("target").resolve("cluster-cache");

    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    static final Rehearsal INSTANCE =
            new Rehearsal(new ClusterRehearsal(CACHE.resolve("rehearsal").toString()), CACHE);

    @Override
    public AutoCloseable start() throws IOException {
        Folders.renew(Path.of(folder));
        Logging.rehearse();
        Node first = node("n1", List.of());
        Node second = node("n2", List.of(first.self().node().address()));
        first.entity(Rehearsed.class, "any").await(new Rehearsed.Play());
        second.entity(Rehearsed.class, "any").await(new Rehearsed.Play());
        second.counters().get("plays").increment();
        return () -> {
            second.close();
            first.close();
        };
    }

    private Node node(String name, List<String> seeds) {
        return new NodeStart(
                        name,
                        Ports.HOST,
                        0,
                        seeds,
                        JOIN_TIMEOUT,
                        folder,
                        List.of(Rehearsed.class),
                        NodeSetup.Plain.class)
                .start();
    }

    /** An entity that knows how often it was played. */
    static final class Rehearsed extends EventSourcedEntity<Rehearsed, Integer, Rehearsed.Played> {
        record Play() implements Request<Rehearsed, Integer> {}

        record Played() {}

        Rehearsed() {
            super(0);
            on(Play.class, play -> persist(new Played()).thenReply(times -> times));
        }

        @Override
        protected Integer apply(Integer times, Played event) {
            return times + 1;
        }
    }
}
