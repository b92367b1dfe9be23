package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultPlan;
import dev.muster.testkit.formation.Formation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a fault plan whose restart cannot succeed. */
@Tag("slow")
@ClusterTest(nodes = 3, formation = Formation.TOGETHER)
class PlanRunIT {
    @Test
    void a_crashed_node_that_finds_no_cluster_stays_down_until_the_recovery(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.node("n1").kill();
        cluster.node("n3").kill();

        cluster.run(FaultPlan.parse("0s crash n2 500ms")).await();

        assertThat(cluster.living()).isEmpty();
        cluster.recover();
        assertThat(cluster.node("n2").members()).hasSize(3);
    }
}
