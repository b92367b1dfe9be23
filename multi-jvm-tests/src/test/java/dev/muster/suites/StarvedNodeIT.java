package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.MembershipEvent.Suspected;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node that is starved of CPU time, to which all other nodes therefore appear slow. */
@Tag("chaos")
@ClusterTest(
        nodes = 5,
        entities = Counter.class,
        jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
class StarvedNodeIT {
    private static final double SHARE = 0.1;
    private static final Duration STARVED_FOR = Duration.ofSeconds(30);

    @Test
    void a_node_limited_to_a_tenth_of_a_processor_accuses_no_healthy_node_under_load(Cluster cluster) {
        FailureDetectorQueries.begin(cluster);
        ClusterNode third = cluster.node("n3");
        String address = third.address();
        cluster.nodes().forEach(node -> node.run(Work::begin));

        third.cpuQuota(SHARE);
        Duration before = processorTime(third);
        cluster.during(
                "no other than the starved node is unreachable",
                STARVED_FOR,
                () -> FailureDetectorQueries.onlyUnreachable(address, cluster));
        Duration used = processorTime(third).minus(before);
        third.unlimited();

        assertThat(used)
                .as("processor time of a node that always wanted more")
                .isBetween(STARVED_FOR.dividedBy(15), STARVED_FOR.dividedBy(6));
        assertThat(cluster.nodes())
                .filteredOn(node -> node != third)
                .allSatisfy(node -> assertThat(node.<Long>call(member -> Work.DONE.get()))
                        .as("requests of %s that were answered", node.name())
                        .isGreaterThan(20));
        cluster.awaitAllUp();
        FailureDetectorQueries.awaitAllAlive(cluster);
        assertThat(FailureDetectorQueries.onlyUnreachable(address, cluster)).isTrue();
        assertThat(FailureDetectorQueries.told(cluster, Suspected.class).values())
                .as("suspicions")
                .allSatisfy(about -> assertThat(about).containsOnly(address));
    }

    private static Duration processorTime(ClusterNode node) {
        return ProcessHandle.of(node.pid())
                .orElseThrow()
                .info()
                .totalCpuDuration()
                .orElseThrow();
    }

    /** Sends requests to entities across the cluster from a node's JVM, keeping several in flight. */
    static final class Work {
        private static final int REQUESTS_UNDER_WAY = 4;
        private static final AtomicLong DONE = new AtomicLong();

        private Work() {}

        static void begin(Node node) {
            for (int i = 0; i < REQUESTS_UNDER_WAY; i++) {
                Thread thread = new Thread(() -> askForEver(node), "muster-test-work");
                thread.setDaemon(true);
                thread.start();
            }
        }

        private static void askForEver(Node node) {
            for (int i = 0; true; i = (i + 1) % 50) {
                node.entity(Counter.class, "counter-" + i)
                        .ask(new Counter.Get(), Duration.ofSeconds(5))
                        .toCompletableFuture()
                        .handle((total, late) -> late == null ? DONE.incrementAndGet() : 0)
                        .join();
            }
        }
    }
}
