package dev.muster.suites;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.NetworkMode;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterProperty;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.PlanRun;
import dev.muster.testkit.formation.Formation;
import dev.muster.testkit.history.History;
import org.junit.jupiter.api.Tag;

/** Runs a ledger workload under randomly generated fault plans. */
@Tag("chaos")
@ClusterTest(
        nodes = 4,
        formation = Formation.TOGETHER,
        entities = Ledger.class,
        setup = ActivationTracker.class,
        network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
class RandomFaultsIT {
    @ClusterProperty(
            runs = 4,
            duration = "20s",
            faults = {FaultKind.CRASH, FaultKind.RESTART, FaultKind.CUT, FaultKind.PARTITION})
    void no_acknowledged_write_is_lost_and_no_entity_is_active_twice(Cluster cluster, FaultPlan plan, History history) {
        cluster.awaitAllUp();
        try (Load load = Load.begin(history, cluster.nodes())) {
            load.awaitAcknowledged(cluster, 100);
            try (PlanRun run = cluster.run(plan)) {
                run.await();
            }
            cluster.recover();
            load.awaitAcknowledged(cluster, 100);
            cluster.note(load.toString());
        }
        Audit.requireValid(cluster, cluster.node("n1"), history);
    }
}
