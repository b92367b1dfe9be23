package dev.muster.testkit;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The test that the guide shows. {@link WorkloadIT} runs it under a fixed plan, with and without a bug. */
@Tag("chaos")
@ClusterTest(nodes = 3, entities = Counter.class)
class VisitsUnderFaultsIT {
    @ClusterProperty(faults = {FaultKind.CRASH, FaultKind.PAUSE, FaultKind.PARTITION})
    void counts_every_visit_once(Cluster cluster, FaultPlan plan) {
        cluster.checkWorkload(
                plan,
                Counter.class,
                List.of("home", "shop", "blog", "help"),
                id -> new Counter.Add(1),
                counter -> counter.await(new Counter.Get()));
    }
}
