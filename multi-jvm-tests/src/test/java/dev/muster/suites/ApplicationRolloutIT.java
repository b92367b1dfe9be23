package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a rolling deployment of an application release that adds requests, events, record components and entity types.
 */
@ClusterTest(
        nodes = 3,
        entities = {Cart.class, Wishes.class},
        release = ApplicationRolloutIT.FORMER,
        jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
class ApplicationRolloutIT {
    static final String FORMER = "src/test/releases/1";

    private static final int CARTS = 8;
    private static final List<String> NAMES = List.of("n1", "n2", "n3");

    private final List<String> marks = new ArrayList<>();

    @Test
    @Tag("slow")
    void replies_stay_correct_during_a_rollout_a_rollback_and_a_second_rollout(Cluster cluster) {
        requireRightAnswers(cluster);
    }

    /** Rolls the current release out to all nodes, which started on the former one. */
    void requireRightAnswers(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.nodes().forEach(this::mark);
        ClusterNode first = cluster.node("n1");
        ClusterNode second = cluster.node("n2");
        ClusterNode third = cluster.node("n3");
        try (Customers customers = new Customers(cluster.nodes())) {
            customers.awaitRounds(cluster, 10);

            replace(cluster, customers, first, Release.present());
            first.run(Waiting::begin);
            assertThat(wish(first, "tea ")).isEqualTo("tea ");

            replace(cluster, customers, second, Release.present());
            replace(cluster, customers, second, Release.of(Path.of(FORMER)));
            replace(cluster, customers, second, Release.present());
            assertThat(wish(second, "milk ")).isEqualTo("tea milk ");
            replace(cluster, customers, third, Release.present());

            assertThat(first.<List<String>>call(node -> Waiting.described())).containsOnly("3 pieces");
            assertThat(first.<List<Long>>call(node -> Waiting.left())).containsOnly(2L);
            assertThat(wish(third, "sugar")).isEqualTo("tea milk sugar");
        }
    }

    @Test
    @Tag("chaos")
    void nothing_is_lost_when_nodes_of_either_release_are_killed_during_a_rollout(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.nodes().forEach(this::mark);
        try (Customers customers = new Customers(cluster.nodes())) {
            replace(cluster, customers, cluster.node("n1"), Release.present());
            for (ClusterNode killed : cluster.nodes()) {
                List<ClusterNode> others = othersThan(killed, cluster);
                customers.use(others, () -> {
                    killed.kill();
                    cluster.awaitAllUp();
                });
                customers.awaitRounds(cluster, 5);
                killed.restart();
                cluster.awaitAllUp();
                mark(killed);
                customers.use(cluster.nodes());
                customers.awaitRounds(cluster, 5);
            }
            replace(cluster, customers, cluster.node("n2"), Release.present());
            replace(cluster, customers, cluster.node("n3"), Release.present());
        }
    }

    /** Prints the figures that the manual quotes. */
    @Test
    @Tag("chaos")
    void measures_caller_latency_during_a_rollout_and_during_a_rolling_restart(Cluster cluster) {
        Release former = Release.of(Path.of(FORMER));
        cluster.awaitAllUp();
        cluster.nodes().forEach(this::mark);
        try (Customers customers = new Customers(cluster.nodes())) {
            customers.awaitRounds(cluster, 200);
            customers.takeWaits();
            customers.awaitRounds(cluster, 200);
            System.out.println("calm: " + customers.takeWaits());
            cluster.nodes().forEach(node -> replace(cluster, customers, node, former));
            System.out.println("restart of all nodes: " + customers.takeWaits());
            cluster.nodes().forEach(node -> replace(cluster, customers, node, Release.present()));
            System.out.println("new release on all nodes: " + customers.takeWaits());
        }
    }

    private static List<ClusterNode> othersThan(ClusterNode node, Cluster cluster) {
        List<ClusterNode> others = new ArrayList<>(cluster.nodes());
        others.remove(node);
        return others;
    }

    private void replace(Cluster cluster, Customers customers, ClusterNode node, Release release) {
        customers.use(othersThan(node, cluster));
        node.stop();
        customers.awaitRounds(cluster, 2);
        node.restart(release);
        cluster.awaitAllUp();
        customers.use(cluster.nodes());
        customers.awaitRounds(cluster, 5);
        mark(node);
        List<String> expected = List.copyOf(marks);
        cluster.awaitOnAll("all marks are seen: " + expected, member -> ReplicatedMarkers.has(member, expected, NAMES));
    }

    /** Writes a marker to every type of replicated data. */
    private void mark(ClusterNode node) {
        String name = node.name();
        String mark = "mark " + marks.size();
        marks.add(mark);
        node.run(member -> ReplicatedMarkers.mark(member, name, mark));
    }

    private static String wish(ClusterNode node, String wish) {
        return node.call(member -> LedgerRequests.untilDone(member.entity(Wishes.class, "ann"), new Wishes.Add(wish))
                .join());
    }

    /**
     * Requests from a node of the new release that the former release cannot execute, so they wait until their entities
     * have moved to the new one.
     */
    private static final class Waiting {
        private static final Duration TIMEOUT = Duration.ofMinutes(20);
        private static final List<CompletableFuture<String>> DESCRIBED =
                Collections.synchronizedList(new ArrayList<>());
        private static final List<CompletableFuture<Long>> LEFT = Collections.synchronizedList(new ArrayList<>());

        static void begin(Node node) {
            for (int i = 0; i < CARTS; i++) {
                for (String cart : List.of("looked-at-" + i, "emptied-" + i)) {
                    LedgerRequests.untilDone(node.entity(Cart.class, cart), new Cart.Put(3))
                            .join();
                }
                DESCRIBED.add(ask(node, "looked-at-" + i, new Cart.Describe()));
                LEFT.add(ask(node, "emptied-" + i, new Cart.Take(1)));
            }
        }

        private static <R> CompletableFuture<R> ask(Node node, String cart, Request<Cart, R> request) {
            return node.entity(Cart.class, cart).ask(request, TIMEOUT).toCompletableFuture();
        }

        static List<String> described() {
            return new ArrayList<>(
                    DESCRIBED.stream().map(CompletableFuture::join).toList());
        }

        static List<Long> left() {
            return new ArrayList<>(LEFT.stream().map(CompletableFuture::join).toList());
        }
    }
}
