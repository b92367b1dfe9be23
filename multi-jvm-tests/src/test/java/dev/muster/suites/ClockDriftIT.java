package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ClockDriftIT {
    @Test
    @ClusterTest(faults = FaultKind.CLOCK)
    void only_the_node_whose_clock_has_drifted_is_unready_until_it_is_corrected(Cluster cluster) {
        ClusterNode drifted = cluster.node("n2");

        drifted.clock().jump(Duration.ofSeconds(50));
        cluster.await("the node is not ready", Cluster.PATIENCE, () -> hasClockFault(drifted));
        drifted.clock().reset();

        assertThat(cluster.nodes("n1", "n3")).noneMatch(ClockDriftIT::hasClockFault);
        cluster.await("the node is ready again", Cluster.PATIENCE, () -> !hasClockFault(drifted));
    }

    private static boolean hasClockFault(ClusterNode node) {
        return node.call(member -> member.readiness().faults().stream()
                .anyMatch(fault -> fault.check().equals("cluster-clock")));
    }
}
