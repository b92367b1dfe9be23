package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The scenarios that disturb a Muster cluster under load. After each change, they check the replicated data and the
 * ledger. They throw {@link IllegalStateException} once a step has not finished and its figures have been reported.
 */
final class ChangeScenarios {
    /** How long the load runs before a change, and after the cluster has recovered from it. */
    private static final Duration LOAD_MARGIN = Duration.ofSeconds(3);

    private static final Duration WRITE_TIME = Duration.ofSeconds(10);

    private final HostedCluster cluster;
    private final ClusterReport report;
    private final RunSettings settings;

    @FunctionalInterface
    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    ChangeScenarios(HostedCluster cluster, ClusterReport report, RunSettings settings) {
        this.cluster = cluster;
        this.report = report;
        this.settings = settings;
    }

    /** Kills a quarter of the nodes, including the oldest, and then starts as many again. */
    void kill(int size) throws IOException, InterruptedException {
        cluster.launchJvm();
        form("kill", size);
        if (!cluster.isOldestInSecondJvm()) {
            report.addNote("the oldest node was not among the killed ones");
        }
        measureChange("kill: a quarter of " + size, cluster::killSecondJvm);
        measureChange("kill: back to " + size, () -> cluster.start(size - cluster.size()));
    }

    /** Measures the load alone, stops a quarter of the nodes, starts as many again, and then stops all but three. */
    void scale(int size) throws IOException, InterruptedException {
        form("scale", size);
        measureWrites("scale: " + size + " nodes");
        measureChange("scale: stop " + size / 4 + " of " + size, cluster::stopQuarter);
        measureChange("scale: back to " + size, () -> cluster.start(size / 4));
        measureChange(
                "scale: from " + size + " to " + HostedCluster.SEEDS, () -> cluster.shrinkTo(HostedCluster.SEEDS));
    }

    /** Starves all nodes of CPU time. The recovery is timed from the end of the starvation. */
    void starve(int size) throws IOException, InterruptedException {
        form("starve", size);
        String cell = "starve: " + size + " nodes";
        runUnderLoad(cell, () -> {
            ResourceUsage before = ResourceUsage.read(cluster.mainPid());
            CpuThrottle.starve(cluster.mainPid(), settings.starvedPercent(), settings.starvedTime());
            long endNanos = System.nanoTime();
            ResourceUsage used = ResourceUsage.read(cluster.mainPid()).minus(before);
            report.add(cell, "starved CPU ms/s per node", used.cpuSeconds() * 1000 / used.seconds() / size);
            measureRecovery(cell, endNanos);
        });
    }

    private void form(String mode, int size) throws IOException, InterruptedException {
        try {
            cluster.growTo(size, started -> report.progress(started + " nodes have started"));
            MessageCounts formed = cluster.countMessages();
            cluster.awaitAnswers();
            report.addMessages(
                    mode + ": form " + size,
                    "messages to ask all entities",
                    cluster.countMessages().minus(formed));
        } finally {
            report.addHealth(mode + ": form " + size, cluster);
        }
    }

    /** The first writes activate entities and open connections, so they are not measured. */
    private void measureWrites(String cell) throws IOException, InterruptedException {
        cluster.write(settings.rate() * (int) LOAD_MARGIN.toSeconds(), settings.rate());
        cluster.awaitConvergence();

        MessageCounts earlier = cluster.countMessages();
        int writes = settings.rate() * (int) WRITE_TIME.toSeconds();
        cluster.write(writes, settings.rate());
        addConvergence(cell);
        MessageCounts messages = cluster.countMessages().minus(earlier);
        report.addMessages(cell, "messages", messages);
        report.add(cell, "replication messages per write", (double) messages.of(MessageKind.REPLICATION) / writes);
        addAsks(cell);
        report.addHealth(cell, cluster);
    }

    private void measureChange(String cell, Step change) throws IOException, InterruptedException {
        runUnderLoad(cell, () -> {
            MessageCounts earlier = cluster.countMessages();
            long startNanos = System.nanoTime();
            try {
                addTime(cell, "s to make the change", startNanos, change);
                measureRecovery(cell, startNanos);
            } finally {
                report.addMessages(cell, "messages", cluster.countMessages().minus(earlier));
            }
        });
    }

    private void measureRecovery(String cell, long startNanos) throws IOException, InterruptedException {
        addTime(cell, "s until all entities answer", startNanos, cluster::awaitAnswers);
        addTime(cell, "s until membership has settled", startNanos, cluster::awaitSettled);
    }

    private void addTime(String cell, String figure, long startNanos, Step step)
            throws IOException, InterruptedException {
        double seconds = Double.POSITIVE_INFINITY;
        try {
            step.run();
            seconds = (System.nanoTime() - startNanos) / 1e9;
        } finally {
            report.add(cell, figure, seconds);
        }
    }

    /** Runs all checks even if the change has not finished, because the ledger must be exact after a collapse too. */
    private void runUnderLoad(String cell, Step change) throws IOException, InterruptedException {
        cluster.startLoad(settings.rate());
        Step changeWithMargins = () -> {
            Thread.sleep(LOAD_MARGIN.toMillis());
            change.run();
            Thread.sleep(LOAD_MARGIN.toMillis());
        };
        boolean hasFinished = true;
        for (Step step :
                List.<Step>of(changeWithMargins, cluster::stopLoad, () -> addConvergence(cell), () -> addAsks(cell))) {
            try {
                step.run();
            } catch (IllegalStateException collapse) {
                report.addCollapse(cell, collapse);
                hasFinished = false;
            }
        }
        report.addHealth(cell, cluster);
        if (!hasFinished) {
            throw new IllegalStateException("Stopped after [" + cell + "]");
        }
    }

    private void addConvergence(String cell) throws IOException, InterruptedException {
        NamedValues replicas = cluster.awaitConvergence();
        report.add(cell, "longest replication lag s", replicas.getDouble("lag"));
        report.add(cell, "s to converge after the last write", replicas.getDouble("converged"));
    }

    private void addAsks(String cell) throws IOException, InterruptedException {
        NamedValues audit = report.addAudit(cell, cluster);
        report.add(cell, "keyed asks", audit.getInt("asks"));
        report.add(cell, "failed attempts", audit.getInt("failures"));
        report.add(cell, "slowest ask s", audit.getDouble("slowest"));
        if (audit.getInt("failures") > 0) {
            report.addNote(cell + " had the failed attempts " + audit.getString("failureTypes"));
        }
    }
}
