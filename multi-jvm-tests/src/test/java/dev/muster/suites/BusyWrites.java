package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Level;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Runs a {@link BusyWriter} on each node, and adds up what all nodes must hold in the end. */
final class BusyWrites {
    private static final Duration FLUSH_TIMEOUT = Duration.ofMinutes(1);

    /** About three seconds of writing. */
    private static final int STEPS_PER_ROUND = 600;

    /** The test's view of a {@link BusyWriter} in a node's JVM. Both methods throw if the writer has failed. */
    public interface Writer {
        long completedSteps();

        BusyWriter.Tally stop();
    }

    private final Cluster cluster;
    private final Map<ClusterNode, Writer> writers = new LinkedHashMap<>();
    private final Map<String, Integer> nextCarts = new HashMap<>();
    private final Set<String> elements = new TreeSet<>();
    private long increments;
    private int runCount;

    private BusyWrites(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Creates the carts and starts a writer on each node. */
    static BusyWrites begin(Cluster cluster) {
        cluster.nodes().forEach(deleter -> createCarts(cluster, deleter));
        cluster.nodes().forEach(node -> flush(node, false));
        BusyWrites writes = new BusyWrites(cluster);
        cluster.nodes().forEach(writes::startOn);
        return writes;
    }

    /** The other nodes take turns, so that the deletions always affect the carts of each. */
    private static void createCarts(Cluster cluster, ClusterNode deleter) {
        List<ClusterNode> others = new ArrayList<>(cluster.nodes());
        others.remove(deleter);
        String name = deleter.name();
        int stride = others.size();
        for (ClusterNode creator : others) {
            int first = others.indexOf(creator);
            creator.run(member -> {
                for (int number = first; number < BusyWriter.CARTS_PER_NODE; number += stride) {
                    BusyWriter.cart(member, name, number).increment();
                }
            });
        }
    }

    void startOn(ClusterNode node) {
        String name = node.name();
        String runName = name + "." + runCount++;
        int firstCart = nextCarts.getOrDefault(name, 0);
        writers.put(node, node.remote(Writer.class, member -> new BusyWriter(member, name, runName, firstCart)));
    }

    /** Stops the node's writer without a flush, and returns the keys of the sessions that it leaves open. */
    List<String> stopOn(ClusterNode node) {
        BusyWriter.Tally tally = writers.remove(node).stop();
        increments += tally.increments();
        elements.addAll(tally.elements());
        nextCarts.put(node.name(), tally.nextCart());
        return tally.sessions();
    }

    /** Waits for a round of further writes on each node, and then flushes each node to the store while they go on. */
    void requireStoredWhileWriting() {
        awaitRound();
        cluster.nodes().forEach(node -> flush(node, true));
    }

    private void awaitRound() {
        writers.forEach((node, writer) -> {
            long enough = writer.completedSteps() + STEPS_PER_ROUND;
            cluster.await(node.name() + " keeps writing", Cluster.PATIENCE, () -> writer.completedSteps() >= enough);
        });
    }

    private static void flush(ClusterNode node, boolean isToStore) {
        node.call(
                member -> {
                    member.flush(isToStore ? Level.STORED : Level.ALL, FLUSH_TIMEOUT)
                            .toCompletableFuture()
                            .join();
                    return true;
                },
                Cluster.PATIENCE);
    }

    /** Stops all writers, and waits until every node has exactly what they have written. */
    void requireExactValues() {
        List<String> sessions = new ArrayList<>();
        cluster.nodes().forEach(node -> sessions.addAll(stopOn(node)));
        cluster.note(increments + " increments, " + elements.size() + " elements, deleted carts " + nextCarts);
        for (ClusterNode node : cluster.nodes()) {
            await().atMost(Cluster.PATIENCE).untilAsserted(() -> requireValuesOn(node, sessions));
        }
    }

    private void requireValuesOn(ClusterNode node, List<String> sessions) {
        assertThat(node.<Long>call(member -> BusyWriter.counter(member).value()))
                .as("the counter on %s", node)
                .isEqualTo(increments);
        assertThat(node.<Set<String>>call(
                        member -> new TreeSet<>(BusyWriter.set(member).values())))
                .as("the set on %s", node)
                .isEqualTo(elements);
        assertThat(node.<List<String>>call(BusyWriter::sessionKeys))
                .as("the sessions on %s", node)
                .containsExactlyInAnyOrderElementsOf(sessions);
        nextCarts.forEach((deleter, next) -> assertThat(
                        node.<List<Long>>call(member -> BusyWriter.cartValues(member, deleter)))
                .as("the carts of %s on %s", deleter, node)
                .isEqualTo(IntStream.range(0, BusyWriter.CARTS_PER_NODE)
                        .mapToObj(number -> number < next ? 0L : 1L)
                        .toList()));
    }
}
