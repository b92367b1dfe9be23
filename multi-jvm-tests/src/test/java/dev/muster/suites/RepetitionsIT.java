package dev.muster.suites;

import dev.muster.faults.FaultKind;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Repeats the core of the smoke suites to detect flakiness: a cluster forms, is partitioned, heals and converges. Use
 * {@code -Drepetitions=200} for a longer search.
 */
@Tag("chaos")
@ClusterTest(nodes = 3, faults = FaultKind.PARTITION)
class RepetitionsIT {
    private static final int TIMES = Integer.getInteger("repetitions", 20);

    static IntStream repetitions() {
        return IntStream.rangeClosed(1, TIMES);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("repetitions")
    void three_nodes_form_a_cluster_and_converge_after_a_partition(int repetition, Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode alone = cluster.node("n3");

        FaultInForce partition = cluster.network().isolate(alone);
        cluster.nodes()
                .forEach(each -> each.run(node -> node.counters().get("visits").increment()));
        cluster.during("n3 knows its own visit only", Duration.ofMillis(300), () -> visits(alone) == 1);
        partition.heal();

        cluster.awaitOnAll(
                "all know of three visits",
                node -> node.counters().get("visits").value() == 3);
        cluster.awaitAllUp();
    }

    private static long visits(ClusterNode on) {
        return on.call(node -> node.counters().get("visits").value());
    }
}
