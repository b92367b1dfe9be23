package dev.muster.benchmarks.manynodes;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Grows one cluster through a list of sizes. It measures the cost of getting to each, and of idling there. */
final class GrowthScenario {
    private final HostedCluster cluster;
    private final ClusterReport report;
    private final RunSettings settings;
    private final List<IdleCost> idleCosts = new ArrayList<>();
    private double formingSeconds;
    private double formingCpuSeconds;

    /** The cost of one node per second, in a cluster of the given size. */
    private record IdleCost(int size, double cpuMillis, double packets) {}

    GrowthScenario(HostedCluster cluster, ClusterReport report, RunSettings settings) {
        this.cluster = cluster;
        this.report = report;
        this.settings = settings;
    }

    /** Runs until the last size or a collapse, which is a result here and not a failure. */
    void run(List<Integer> sizes, boolean measuresIdle) throws IOException, InterruptedException {
        int largestHealthy = 0;
        for (int size : sizes) {
            String cell = size + " nodes";
            try {
                grow(cell, size);
                if (measuresIdle) {
                    idle(cell, size);
                }
            } catch (IllegalStateException collapse) {
                report.addCollapse(cell, collapse);
                report.addHealth(cell, cluster);
                break;
            }
            report.addHealth(cell, cluster);
            if (report.isHealthy()) {
                largestHealthy = size;
            }
        }
        report.add("largest cluster", "nodes without a lost lease or an exit", largestHealthy);
    }

    private void grow(String cell, int size) throws IOException, InterruptedException {
        ResourceUsage before = ResourceUsage.read(cluster.mainPid());
        MessageCounts earlier = cluster.countMessages();
        cluster.growTo(size, started -> report.progress(started + " nodes have started"));
        ResourceUsage used = ResourceUsage.read(cluster.mainPid()).minus(before);
        formingSeconds += used.seconds();
        formingCpuSeconds += used.cpuSeconds();
        report.add(cell, "s to form", formingSeconds);
        report.add(cell, "CPU s to form", formingCpuSeconds);

        MessageCounts formed = cluster.countMessages();
        report.addMessages(cell, "messages to grow to this size", formed.minus(earlier));
        cluster.awaitAnswers();
        report.addMessages(
                cell, "messages to ask all entities", cluster.countMessages().minus(formed));
        if (cluster.hasLedger()) {
            cluster.incrementAllEntities();
            report.addAudit(cell, cluster);
        }
    }

    private void idle(String cell, int size) throws IOException, InterruptedException {
        Thread.sleep(settings.settleTime().toMillis());
        ResourceUsage before = ResourceUsage.read(cluster.mainPid());
        Thread.sleep(settings.idleTime().toMillis());
        ResourceUsage used = ResourceUsage.read(cluster.mainPid()).minus(before);
        cluster.awaitSettled(); // The figures per node would be wrong if a node had exited.

        double nodeSeconds = size * used.seconds();
        IdleCost cost = new IdleCost(size, used.cpuSeconds() * 1000 / nodeSeconds, used.packets() / nodeSeconds);
        report.add(cell, "idle CPU ms/s per node", cost.cpuMillis());
        report.add(cell, "idle packets/s per node", cost.packets());
        report.add(cell, "idle kB/s per node", used.bytes() / 1e3 / nodeSeconds);
        if (!idleCosts.isEmpty()) {
            IdleCost first = idleCosts.get(0);
            report.add(cell, "idle CPU relative to " + first.size() + " nodes", cost.cpuMillis() / first.cpuMillis());
            report.add(cell, "idle packets relative to " + first.size() + " nodes", cost.packets() / first.packets());
        }
        idleCosts.add(cost);
    }
}
