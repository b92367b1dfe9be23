package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that each sender's messages arrive exactly once and in order, with eight senders and fifty entities, while
 * entities are passivated, nodes join and leave, and connections are reset. A sender fails if an ask is not answered.
 */
@ClusterTest(
        nodes = 2,
        setup = PassivatingTapesSetup.class,
        jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
class MessageOrderIT {
    private static final int SENDERS_EACH = 4;
    private static final long SOME = 2_000;

    static void requireAllDeliveredThroughResets(Cluster cluster) throws InterruptedException {
        tellAndCheck(cluster, () -> {
            for (int reset = 0; reset < 3; reset++) {
                ClusterNode first = cluster.node("n1");
                cluster.nodes().stream()
                        .filter(other -> other != first)
                        .forEach(other -> cluster.network().reset(first, other));
                awaitSome(cluster);
            }
        });
    }

    @Test
    @Tag("chaos")
    void per_sender_order_holds_while_a_node_joins_and_leaves(Cluster cluster) throws InterruptedException {
        tellAndCheck(cluster, () -> joinAndLeave(cluster));
    }

    @Test
    @Tag("chaos")
    void per_sender_order_holds_during_two_minutes_of_joins_restarts_and_leaves(Cluster cluster)
            throws InterruptedException {
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        tellAndCheck(cluster, () -> {
            ClusterNode restarted = cluster.start();
            cluster.awaitAllUp();
            while (System.nanoTime() < endNanos) {
                awaitSome(cluster);
                restarted.stop();
                awaitSome(cluster);
                restarted.restart();
                cluster.awaitAllUp();
            }
            restarted.stop();
        });
    }

    private static void joinAndLeave(Cluster cluster) {
        ClusterNode third = cluster.start();
        cluster.awaitAllUp();
        cluster.await(
                "the third node has messages to deliver",
                Cluster.PATIENCE,
                () -> third.call(node -> !node.hot(Tape.class).isEmpty()));
        awaitSome(cluster);
        third.stop();
    }

    private static void tellAndCheck(Cluster cluster, Runnable disturbance) throws InterruptedException {
        cluster.awaitAllUp();
        List<ClusterNode> senders = cluster.nodes("n1", "n2");
        for (ClusterNode sender : senders) {
            String name = sender.name();
            sender.run(node -> TapeSenders.begin(node, name, SENDERS_EACH));
        }
        awaitSome(cluster);

        disturbance.run();
        awaitSome(cluster);

        Map<String, Map<String, Long>> sent = new TreeMap<>();
        for (ClusterNode sender : senders) {
            sent.putAll(sender.call(node -> TapeSenders.end(), Cluster.PATIENCE).bySender());
        }
        for (int number = 0; number < TapeSenders.TAPES; number++) {
            requireAllHeard(cluster, sent, TapeSenders.tape(number));
        }
    }

    private static void requireAllHeard(Cluster cluster, Map<String, Map<String, Long>> sent, String tape) {
        Map<String, Long> expected = new TreeMap<>();
        sent.forEach((sender, byTape) -> {
            if (byTape.get(tape) > 0) {
                expected.put(sender, byTape.get(tape));
            }
        });

        Tape.Heard heard =
                cluster.node("n1").call(node -> node.entity(Tape.class, tape).await(new Tape.Read()), Cluster.PATIENCE);

        assertThat(heard).as(tape).isEqualTo(new Tape.Heard(expected, 0, 0));
    }

    private static void awaitSome(Cluster cluster) {
        long before = told(cluster);
        cluster.await("more is told", Cluster.PATIENCE, () -> told(cluster) > before + SOME);
    }

    private static long told(Cluster cluster) {
        return cluster.nodes("n1", "n2").stream()
                .mapToLong(sender -> sender.call(node -> TapeSenders.told()))
                .sum();
    }
}
