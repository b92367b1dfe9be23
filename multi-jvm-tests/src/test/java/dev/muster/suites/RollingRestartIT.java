package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.history.Event;
import dev.muster.testkit.history.History;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests graceful restarts of nodes while clients send requests through the others. */
@ClusterTest(nodes = 5, entities = Ledger.class, setup = ActivationTracker.class)
class RollingRestartIT {
    @Test
    @Tag("chaos")
    void every_request_gets_a_reply_while_nodes_restart_one_at_a_time(Cluster cluster, History history) {
        requireAllAnswered(
                cluster, history, cluster.nodes().stream().map(List::of).toList());
    }

    @Test
    @Tag("chaos")
    void every_request_gets_a_reply_while_nodes_restart_two_at_a_time(Cluster cluster, History history) {
        requireAllAnswered(
                cluster, history, List.of(cluster.nodes("n1", "n2"), cluster.nodes("n3", "n4"), cluster.nodes("n5")));
    }

    private static void requireAllAnswered(Cluster cluster, History history, List<List<ClusterNode>> restarted) {
        restartUnderLoad(cluster, history, restarted);
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }

    /** Asserts that every request is answered. The caller checks the history. */
    static void restartUnderLoad(Cluster cluster, History history, List<List<ClusterNode>> restarted) {
        cluster.awaitAllUp();
        try (Load load = Load.beginPatiently(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 200);
            load.takeWaits();
            for (List<ClusterNode> leaving : restarted) {
                List<ClusterNode> others = new ArrayList<>(cluster.nodes());
                others.removeAll(leaving);
                load.use(others);
                long beginNanos = System.nanoTime();
                atOnce(leaving, ClusterNode::stop);
                cluster.awaitAllUp();
                load.awaitAcknowledged(cluster, 100);
                assertThat(activationsSince(cluster, beginNanos))
                        .as("how often each ledger moved when %s left", leaving)
                        .allSatisfy((ledger, times) -> assertThat(times).isLessThanOrEqualTo(leaving.size()));
                atOnce(leaving, ClusterNode::restart);
                cluster.awaitAllUp();
                load.use(cluster.nodes());
                load.awaitAcknowledged(cluster, 100);
            }
            String restless = load.takeWaits();
            load.awaitAcknowledged(cluster, 1_000);
            System.out.println("answers took " + restless + "; in calm afterwards " + load.takeWaits());
            cluster.note(load.toString());
            Audit.requireAnswered(load);
        }
    }

    private static Map<String, Integer> activationsSince(Cluster cluster, long beginNanos) {
        Map<String, Integer> times = new TreeMap<>();
        cluster.events().stream()
                .filter(event -> event.nanos() - beginNanos >= 0)
                .flatMap(event -> event.as(Event.Activated.class).stream())
                .forEach(activated -> times.merge(activated.entity(), 1, Integer::sum));
        return times;
    }

    private static void atOnce(List<ClusterNode> nodes, Consumer<ClusterNode> action) {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            CompletableFuture.allOf(nodes.stream()
                            .map(node -> CompletableFuture.runAsync(() -> action.accept(node), threads))
                            .toArray(CompletableFuture[]::new))
                    .join();
        } finally {
            threads.shutdown();
        }
    }
}
