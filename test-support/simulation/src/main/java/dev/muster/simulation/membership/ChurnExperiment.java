package dev.muster.simulation.membership;

import dev.muster.faults.PauseMode;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Measures mass joins and restarts. Two hundred nodes join through three contact points within ten seconds. Half of
 * them then restart at once at the same addresses, while the others still hold higher incarnation numbers for those
 * addresses.
 */
final class ChurnExperiment {
    private static final int NODES = 200;
    private static final long JOIN_WINDOW_NANOS = 10 * SwimCluster.SECOND;
    private static final double MAX_JOIN_SECONDS = 15;
    private static final double MAX_RESTART_SECONDS = 30;

    private ChurnExperiment() {}

    static ExperimentReport run(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        int nodes = options.nodeCount() == 0 ? NODES : options.nodeCount();
        for (int repetition = 0; repetition < options.seedsOr(3); repetition++) {
            long seed = options.firstSeed() + repetition;
            SwimCluster cluster = measureMassJoin(seed, nodes, report);
            measureMassRestart(cluster, nodes, report);
        }
        return report;
    }

    private static SwimCluster measureMassJoin(long seed, int nodes, ExperimentReport report) {
        SwimCluster cluster = new SwimCluster(seed, SwimVariant.MUSTER.settings(), SwimVariant.MUSTER.rules());
        List<String> contacts =
                IntStream.range(0, 3).mapToObj(SwimCluster::hostName).toList();
        SplittableRandom random = cluster.network.newRandomStream("starts");
        for (int number = 0; number < nodes; number++) {
            String name = SwimCluster.hostName(number);
            cluster.network.scheduleAt(1 + random.nextLong(JOIN_WINDOW_NANOS), () -> {
                cluster.start(name);
                cluster.setContactPoints(name, contacts);
            });
        }
        cluster.network.runUntil(JOIN_WINDOW_NANOS);
        boolean hasConverged = cluster.runUntilConverged(120 * SwimCluster.SECOND);
        report.printAndRequireAtMost(
                "churn." + nodes + ".join-seconds",
                (cluster.network.nowNanos() - JOIN_WINDOW_NANOS) / 1e9,
                MAX_JOIN_SECONDS);
        report.recordFailureUnless(hasConverged, "seed " + seed + ": all nodes must discover each other within 120 s");
        return cluster;
    }

    /**
     * Restarts half of the nodes. They are paused first, which makes them refute a suspicion and so raises their
     * incarnation numbers above those of new nodes.
     */
    private static void measureMassRestart(SwimCluster cluster, int nodes, ExperimentReport report) {
        List<String> half = IntStream.range(0, nodes / 2)
                .mapToObj(number -> SwimCluster.hostName(number * 2))
                .toList();
        cluster.invariants.exemptHosts.addAll(half);
        half.forEach(name -> cluster.network.pause(name, PauseMode.STOP));
        cluster.network.runFor(5 * SwimCluster.SECOND);
        half.forEach(cluster.network::resume);
        cluster.runUntilConverged(120 * SwimCluster.SECOND);
        long raised = half.stream()
                .filter(name -> cluster.node(name).swim.incarnation() > 0)
                .count();
        report.print("churn." + nodes + ".known-by-a-raised-incarnation", (double) raised);
        report.recordFailureUnless(raised > 0, "some nodes must have refuted a suspicion before the restart");
        half.forEach(cluster::crash);
        cluster.network.runFor(SwimCluster.SECOND);
        List<String> contacts =
                IntStream.range(0, 3).mapToObj(SwimCluster::hostName).toList();
        half.forEach(name -> {
            cluster.start(name);
            cluster.setContactPoints(name, contacts);
        });
        long restartNanos = cluster.network.nowNanos();
        boolean hasConverged = cluster.runUntilConverged(240 * SwimCluster.SECOND);
        report.printAndRequireAtMost(
                "churn." + nodes + ".restart-seconds",
                (cluster.network.nowNanos() - restartNanos) / 1e9,
                MAX_RESTART_SECONDS);
        report.recordFailureUnless(hasConverged, "all nodes must discover the restarted nodes within 240 s");
    }
}
