package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the first requests on newly started nodes with little CPU time. The requests use the default timeout. */
@Tag("chaos")
class StarvedStartIT {
    private static final int ENTITIES = 2000;

    /** An entity without persistent state. */
    static final class Guest extends Entity<Guest> {
        record Greet() implements Request<Guest, Void> {}

        Guest() {
            on(Greet.class, greet -> done());
        }
    }

    @Test
    @ClusterTest(nodes = 3, entities = Guest.class)
    void a_node_that_reports_ready_replies_to_requests(Cluster cluster) {
        cluster.nodes().forEach(node -> node.cpuQuota(0.2));

        for (ClusterNode node : cluster.nodes()) {
            cluster.await(
                    node.name() + " is ready",
                    Cluster.PATIENCE,
                    () -> node.call(member -> member.readiness().faults().isEmpty()));

            assertThat(node.<Long>call(member -> answered(member, 1), Cluster.PATIENCE))
                    .isEqualTo(1);
        }
    }

    @Test
    @ClusterTest(nodes = 1, entities = Guest.class)
    void none_of_twenty_thousand_first_requests_times_out(Cluster cluster) {
        ClusterNode node = cluster.node("n1");
        node.cpuQuota(0.5);

        assertThat(node.<Long>call(member -> answered(member, 20_000), Cluster.PATIENCE))
                .isEqualTo(20_000);
    }

    /** Sends all requests concurrently and returns the number of successful replies. */
    private static long answered(Node node, int requests) {
        long beginNanos = System.nanoTime();
        List<CompletableFuture<Boolean>> asked = IntStream.range(0, requests)
                .mapToObj(number -> node.entity(Guest.class, "guest-" + number % ENTITIES)
                        .ask(new Guest.Greet())
                        .toCompletableFuture()
                        .handle((done, failure) -> failure == null))
                .toList();
        long answered = asked.stream().filter(CompletableFuture::join).count();
        System.out.printf(
                "%d of %d answered in %d ms%n", answered, requests, (System.nanoTime() - beginNanos) / 1_000_000);
        return answered;
    }
}
