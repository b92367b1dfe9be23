package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Element;
import dev.muster.faults.FaultKind;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Writes on both sides of a partition for a minute. The isolated node writes for as long as it accepts that. */
@Tag("slow")
class HandOverIT {
    private static final String LINGER = "-Dmuster.downing.local.give-up-after=45s";
    private static final String DURABLE = "-Dmuster.durable-keys=kept";
    private static final List<String> COUNTERS = List.of("kept", "passing");
    private static final Duration WRITING_TIME = Duration.ofMinutes(1);

    @Test
    @ClusterTest(
            faults = FaultKind.PARTITION,
            jvmFlags = {LINGER, DURABLE})
    void a_downed_node_leaves_its_writes_in_the_store(Cluster cluster) {
        long[] sums = writeThroughPartition(cluster, cluster.node("n1"), () -> {});

        requireSums(cluster, sums);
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
            long[] sums = writeThroughPartition(cluster, isolated, primary::pause);
            assertThat(isolated.log()).content().contains("unacknowledged replicated writes in the directory");
            primary.resume();

            cluster.recover();

            requireSums(cluster, sums);
        }
    }

    /**
     * Returns the number of writes to each key that returned, once the isolated node has stopped and the network has
     * healed.
     */
    private static long[] writeThroughPartition(Cluster cluster, ClusterNode isolated, Runnable otherFault) {
        cluster.awaitAllUp();
        long[] sums = new long[COUNTERS.size() + 1];
        cluster.nodes().forEach(node -> write(node, sums));
        cluster.nodes().forEach(ReplicatedWrites::flush);
        FaultInForce partition = cluster.network().isolate(isolated);
        otherFault.run();
        List<ClusterNode> writers = new ArrayList<>(cluster.nodes());
        cluster.during("the majority accepts writes", WRITING_TIME, () -> {
            writers.removeIf(node -> !write(node, sums));
            return writers.size() >= 2;
        });
        cluster.await(
                "the hand-over is logged",
                Cluster.PATIENCE,
                () -> readLog(isolated).contains("unacknowledged replicated writes in"));
        partition.heal();
        return sums;
    }

    private static String readLog(ClusterNode node) {
        try {
            return Files.readString(node.log());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes to each counter and then to a set, and returns false if the node has refused one of them. */
    private static boolean write(ClusterNode node, long[] sums) {
        long number = sums[0];
        int written = node.call(member -> {
            int count = 0;
            try {
                for (; count < COUNTERS.size(); count++) {
                    member.counters().get(COUNTERS.get(count)).increment();
                }
                member.sets().get("numbers", Element.longs()).add(number);
                return count + 1;
            } catch (IllegalStateException stopped) {
                return count;
            }
        });
        IntStream.range(0, written).forEach(index -> sums[index]++);
        return written == sums.length;
    }

    private static void requireSums(Cluster cluster, long[] sums) {
        cluster.await(
                "each write counts once: " + Arrays.toString(sums),
                Cluster.PATIENCE,
                () -> cluster.living().stream()
                        .filter(node -> !node.isTerminated())
                        .allMatch(node -> Arrays.equals(
                                sums,
                                node.<long[]>call(member -> LongStream.concat(
                                                COUNTERS.stream()
                                                        .mapToLong(key -> member.counters()
                                                                .get(key)
                                                                .value()),
                                                LongStream.of(member.sets()
                                                        .get("numbers", Element.longs())
                                                        .size()))
                                        .toArray()))));
    }
}
