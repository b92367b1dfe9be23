package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Element;
import dev.muster.faults.FaultKind;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Writes on both sides of a partition for a minute, until long after the isolated node has been removed. */
@Tag("slow")
class HandOverIT {
    private static final String LINGER = "-Dmuster.downing.local.give-up-after=60s";
    private static final String DURABLE = "-Dmuster.durable-keys=kept";
    private static final List<String> COUNTERS = List.of("kept", "passing");
    private static final Duration WRITING_TIME = Duration.ofSeconds(55);

    @Test
    @ClusterTest(
            faults = FaultKind.PARTITION,
            jvmFlags = {LINGER, DURABLE})
    void a_downed_node_leaves_its_writes_in_the_store(Cluster cluster) {
        long sum = writeThroughPartition(cluster, cluster.node("n1"), () -> {});

        requireSum(cluster, sum);
        assertThat(cluster.node("n1").log()).content().contains("unacknowledged replicated writes in the store");
    }

    @Nested
    class WithoutTheStore extends PostgresqlFixture {
        @Test
        @ClusterTest(
                faults = FaultKind.PARTITION,
                jvmFlags = {LINGER, DURABLE})
        void the_next_process_delivers_the_writes_from_its_directory(Cluster cluster) {
            ClusterNode isolated = cluster.node("n3");
            long sum = writeThroughPartition(cluster, isolated, primary::pause);
            assertThat(isolated.log()).content().contains("unacknowledged replicated writes in the directory");
            primary.resume();

            cluster.recover();

            requireSum(cluster, sum);
        }
    }

    @Nested
    class DuringAnUpgrade {
        @BeforeAll
        static void unpack() throws IOException, InterruptedException {
            FormerMuster.unpack(FormerMuster.PREVIOUS);
        }

        /** The remaining members are old, so they take over the counters long before the hand-over arrives. */
        @Test
        @ClusterTest(
                release = FormerMuster.PREVIOUS,
                faults = FaultKind.PARTITION,
                jvmFlags = {LINGER, DURABLE})
        void the_writes_of_a_new_node_count_beside_old_ones(Cluster cluster) {
            cluster.awaitAllUp();
            ClusterNode upgraded = cluster.node("n3");
            upgraded.stop();
            upgraded.restart(Release.present());
            long sum = writeThroughPartition(cluster, upgraded, () -> {});

            cluster.recover();

            requireSum(cluster, sum);
        }
    }

    /** Returns the number of writes, once the isolated node has stopped and the network has healed. */
    private static long writeThroughPartition(Cluster cluster, ClusterNode isolated, Runnable beforeStop) {
        cluster.awaitAllUp();
        AtomicLong count = new AtomicLong();
        cluster.nodes().forEach(node -> write(node, count.getAndIncrement()));
        cluster.nodes().forEach(ReplicatedWrites::flush);
        FaultInForce partition = cluster.network().isolate(isolated);
        cluster.during("all nodes accept writes", WRITING_TIME, () -> {
            cluster.nodes().forEach(node -> write(node, count.getAndIncrement()));
            return true;
        });
        beforeStop.run();
        isolated.awaitTerminated(Cluster.PATIENCE);
        cluster.await(
                "the hand-over is logged",
                Cluster.PATIENCE,
                () -> readLog(isolated).contains("unacknowledged replicated writes in"));
        partition.close();
        return count.get();
    }

    private static String readLog(ClusterNode node) {
        try {
            return Files.readString(node.log());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void write(ClusterNode node, long number) {
        node.run(member -> {
            COUNTERS.forEach(key -> member.counters().get(key).increment());
            member.sets().get("numbers", Element.longs()).add(number);
        });
    }

    private static void requireSum(Cluster cluster, long sum) {
        cluster.awaitOnAll(
                "all " + sum + " writes count once",
                member -> member.sets().get("numbers", Element.longs()).size() == sum
                        && COUNTERS.stream()
                                .allMatch(key -> member.counters().get(key).value() == sum));
    }
}
