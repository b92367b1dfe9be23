package dev.muster.runtime.generator;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.util.List;

/** The application and the workload that a generator derives from one seed. An instance can be run once. */
public interface GeneratedScenario {
    /** Returns the builder of the first release. */
    Node.Builder node();

    /**
     * Runs the workload.
     *
     * @throws AssertionError if Muster breaks a rule or logs an internal error
     */
    void run(ApplicationKit app, SimulatedCluster cluster);

    /** Returns the features and rare paths that occurred in the run. */
    List<Enum<?>> coverage();
}
