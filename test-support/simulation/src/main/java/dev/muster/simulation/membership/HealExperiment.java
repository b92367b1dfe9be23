package dev.muster.simulation.membership;

import dev.muster.membership.swim.Status;
import java.util.List;

/**
 * Splits a hundred nodes into halves for an hour, and measures how quickly they reunite without restarts or contact
 * points.
 */
final class HealExperiment {
    private static final int NODES = 100;
    private static final long HOUR_NANOS = 3_600 * SwimCluster.SECOND;
    private static final double MAX_HEAL_SECONDS = 30;
    private static final double MAX_SPLIT_SECONDS = 60;

    private HealExperiment() {}

    static ExperimentReport run(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        int nodes = options.nodeCount() == 0 ? NODES : options.nodeCount();
        for (int repetition = 0; repetition < options.seedsOr(3); repetition++) {
            SwimCluster cluster = SwimCluster.createFormed(options.firstSeed() + repetition, nodes, SwimVariant.MUSTER);
            cluster.invariants.exemptHosts.addAll(cluster.hostNames());
            List<String> left = cluster.hostNames().subList(0, nodes / 2);
            List<String> right = cluster.hostNames().subList(nodes / 2, nodes);
            cluster.network.runUntil(5 * SwimCluster.SECOND);
            cluster.network.partition(left, right);
            double splitSeconds = secondsUntilBothSidesDetectPartition(cluster, left, right);
            cluster.network.runFor(HOUR_NANOS);
            cluster.network.heal();
            long healedNanos = cluster.network.nowNanos();
            boolean hasConverged = cluster.runUntilConverged(600 * SwimCluster.SECOND);
            report.printAndRequireAtMost("heal." + nodes + ".split-noticed-seconds", splitSeconds, MAX_SPLIT_SECONDS);
            report.printAndRequireAtMost(
                    "heal." + nodes + ".seconds", (cluster.network.nowNanos() - healedNanos) / 1e9, MAX_HEAL_SECONDS);
            report.recordFailureUnless(hasConverged, "the halves must reunite within 600 s");
        }
        return report;
    }

    private static double secondsUntilBothSidesDetectPartition(
            SwimCluster cluster, List<String> left, List<String> right) {
        long cutNanos = cluster.network.nowNanos();
        while (!allSeeUnreachable(cluster, left, right) || !allSeeUnreachable(cluster, right, left)) {
            if (cluster.network.nowNanos() - cutNanos > 600 * SwimCluster.SECOND) {
                return Double.POSITIVE_INFINITY;
            }
            cluster.network.runFor(SwimCluster.SECOND);
        }
        return (cluster.network.nowNanos() - cutNanos) / 1e9;
    }

    private static boolean allSeeUnreachable(SwimCluster cluster, List<String> observers, List<String> subjects) {
        return observers.stream()
                .map(cluster::node)
                .allMatch(node -> subjects.stream()
                        .allMatch(name -> node.statusOf(cluster.node(name).id)
                                .filter(status -> status == Status.UNREACHABLE)
                                .isPresent()));
    }
}
