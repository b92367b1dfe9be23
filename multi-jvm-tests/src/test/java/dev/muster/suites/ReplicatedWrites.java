package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.Presence;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/**
 * Makes numbered writes to a replicated counter and set, keeps one presence session per node, and checks which of them
 * survive.
 */
final class ReplicatedWrites {
    private static final String COUNTER = "count";
    private static final String SET = "marks";
    private static final String ROOM = "room";

    private final Cluster cluster;
    private final Set<String> kept = new TreeSet<>();
    private final Set<String> atRisk = new TreeSet<>();
    private int next;

    /** The replicated state on one node. */
    record Held(long count, Set<String> marks, List<String> present) implements Serializable {
        static Held of(Node node) {
            return new Held(
                    node.counters().get(COUNTER).value(),
                    new TreeSet<>(node.sets().get(SET, Element.strings()).values()),
                    ReplicatedWrites.present(node));
        }
    }

    ReplicatedWrites(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Makes {@code count} writes on each node. The nodes must stay alive until the writes are replicated. */
    void make(Collection<ClusterNode> nodes, int count) {
        nodes.forEach(node -> kept.addAll(made(node, count)));
    }

    /** Makes writes that may be lost, because the node is about to be killed. */
    void makeAtRisk(ClusterNode node, int count) {
        atRisk.addAll(made(node, count));
    }

    private List<String> made(ClusterNode node, int count) {
        List<String> marks = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            marks.add(node.name() + "-" + next++);
        }
        node.run(member -> marks.forEach(mark -> {
            member.counters().get(COUNTER).increment();
            member.sets().get(SET, Element.strings()).add(mark);
        }));
        return marks;
    }

    /** Waits until the node's writes have reached all members. */
    static void flush(ClusterNode node) {
        node.run(member -> {
            try {
                member.flush(Level.ALL, Duration.ofSeconds(30))
                        .toCompletableFuture()
                        .join();
            } catch (CompletionException late) {
                throw new IllegalStateException("all members must have what was written", late);
            }
        });
    }

    static void join(Collection<ClusterNode> nodes) {
        nodes.forEach(node -> {
            String key = node.name();
            node.run(member -> member.presence(ROOM).join(key, Map.of()));
        });
    }

    /** Waits until every running node lists exactly these nodes as present. */
    void awaitPresent(Collection<ClusterNode> present) {
        List<String> names =
                new ArrayList<>(present.stream().map(ClusterNode::name).sorted().toList());
        cluster.awaitOnAll(
                "only " + names + " are present", node -> present(node).equals(names));
    }

    /** Waits for convergence, then asserts that only at-risk writes are missing and that no write is duplicated. */
    void requireKept() {
        cluster.await("all nodes hold the same", Cluster.PATIENCE, () -> held().size() == 1);
        Held held = held().iterator().next();
        cluster.note(held.count() + " of " + next + " marks are left, " + atRisk.size() + " were at risk");
        assertThat(held.marks()).containsAll(kept);
        assertThat(held.marks()).hasSizeLessThanOrEqualTo(next);
        assertThat(held.count()).isBetween((long) kept.size(), (long) next);
        assertThat(held.present())
                .isEqualTo(cluster.living().stream()
                        .map(ClusterNode::name)
                        .sorted()
                        .toList());
    }

    /** Returns the keys of the sessions that the node lists. */
    static List<String> present(Node node) {
        return node.presence(ROOM).list().stream()
                .map(Presence.Entry::key)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** Returns whether {@code node} lists a session of {@code other}. */
    static boolean shows(Node node, NodeId other) {
        return node.presence(ROOM).list().stream()
                .anyMatch(entry -> entry.node().equals(other));
    }

    private Set<Held> held() {
        Set<Held> held = new HashSet<>();
        cluster.living().forEach(node -> held.add(node.call(Held::of)));
        return held;
    }
}
