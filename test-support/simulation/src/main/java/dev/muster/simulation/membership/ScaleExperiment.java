package dev.muster.simulation.membership;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Status;
import java.util.List;

/**
 * Measures the load per node and the dissemination time in clusters of 10 to 10,000 nodes. It counts packets and bytes
 * during one minute without faults, with anti-entropy counted separately. It then crashes one node and measures the
 * time until the last node has learned of it.
 */
final class ScaleExperiment {
    private static final List<Integer> SIZES = List.of(10, 100, 1_000, 10_000);
    private static final long WARMUP_NANOS = 10 * SwimCluster.SECOND;
    private static final long MEASUREMENT_NANOS = 60 * SwimCluster.SECOND;
    private static final long DETECTION_TIMEOUT_NANOS = 120 * SwimCluster.SECOND;
    private static final double LOAD_TOLERANCE = 0.2;

    private ScaleExperiment() {}

    static ExperimentReport run(SimOptions options) {
        int maxNodes = options.nodeCount() == 0 ? 10_000 : options.nodeCount();
        ExperimentReport report = new ExperimentReport();
        report.recordFailureUnless(
                maxNodes >= SIZES.get(0), "--nodes must be at least " + SIZES.get(0) + " for scale, was " + maxNodes);
        NodeLoad smallest = null;
        for (int size : SIZES) {
            if (size <= maxNodes) {
                NodeLoad nodeLoad = new ScaleRun(options.firstSeed(), size).measureLoadAndCrashDetection(report);
                smallest = smallest == null ? nodeLoad : smallest;
                String name = "scale." + size;
                report.printAndRequireNear(
                        name + ".packets-per-node-second", nodeLoad.packets, smallest.packets, LOAD_TOLERANCE);
                report.printAndRequireNear(
                        name + ".bytes-per-node-second", nodeLoad.bytes, smallest.bytes, LOAD_TOLERANCE);
            }
        }
        return report;
    }

    private record NodeLoad(double packets, double bytes) {}

    private static final class ScaleRun {
        private final SwimCluster cluster;
        private final int size;
        private final NodeId victim;
        private long firstDetectionNanos;
        private long lastDetectionNanos;
        private int informedNodes;

        ScaleRun(long seed, int size) {
            this.size = size;
            this.cluster = SwimCluster.createFormed(seed, size, SwimVariant.MUSTER);
            this.victim = cluster.node(SwimCluster.hostName(size / 2)).id;
            cluster.addObserver((observer, before, after) -> {
                boolean isNew = before.map(previous -> previous.status() != Status.UNREACHABLE)
                        .orElse(true);
                if (after.node().equals(victim) && after.status() == Status.UNREACHABLE && isNew) {
                    onCrashDetected();
                }
            });
        }

        private void onCrashDetected() {
            firstDetectionNanos = firstDetectionNanos == 0 ? cluster.network.nowNanos() : firstDetectionNanos;
            lastDetectionNanos = cluster.network.nowNanos();
            informedNodes++;
        }

        NodeLoad measureLoadAndCrashDetection(ExperimentReport report) {
            cluster.network.runUntil(WARMUP_NANOS);
            long packets = totalPackets();
            long bytes = totalBytes();
            long exchanged = totalAntiEntropyBytes();
            cluster.network.runFor(MEASUREMENT_NANOS);
            double nodeSeconds = (double) size * MEASUREMENT_NANOS / SwimCluster.SECOND;
            NodeLoad nodeLoad =
                    new NodeLoad((totalPackets() - packets) / nodeSeconds, (totalBytes() - bytes) / nodeSeconds);
            report.print(
                    "scale." + size + ".exchange-bytes-per-node-second",
                    (totalAntiEntropyBytes() - exchanged) / nodeSeconds);
            measureCrashDetection(report);
            return nodeLoad;
        }

        private void measureCrashDetection(ExperimentReport report) {
            long crashNanos = cluster.network.nowNanos();
            long packets = totalPackets();
            cluster.crash(victim.host());
            while (informedNodes < size - 1 && cluster.network.nowNanos() < crashNanos + DETECTION_TIMEOUT_NANOS) {
                cluster.network.runFor(100 * SwimCluster.MILLISECOND);
            }
            String name = "scale." + size;
            double elapsed = (cluster.network.nowNanos() - crashNanos) / (double) SwimCluster.SECOND;
            report.print(name + ".first-detection-seconds", (firstDetectionNanos - crashNanos) / 1e9);
            report.print(name + ".dissemination-seconds", (lastDetectionNanos - firstDetectionNanos) / 1e9);
            report.print(
                    name + ".dissemination-gossip-ticks-per-log2-n",
                    (lastDetectionNanos - firstDetectionNanos) / 2e8 / (Math.log(size) / Math.log(2)));
            report.print(name + ".packets-per-node-second-with-a-crash", (totalPackets() - packets) / (elapsed * size));
            report.recordFailureUnless(
                    informedNodes == size - 1, name + ": only " + informedNodes + " nodes learned of the crash");
            report.recordFailureUnless(
                    lastDetectionNanos - firstDetectionNanos <= disseminationBoundNanos(),
                    name + ": the update must reach all nodes within 2 (log4 n + 2) gossip ticks");
        }

        /**
         * Returns the time within which gossip must spread an update to all nodes. Ideally, each informed node reaches
         * three more per gossip interval, which takes log4(n) intervals. The limit adds two intervals and doubles the
         * sum.
         */
        private long disseminationBoundNanos() {
            return (long) (2 * (Math.log(size) / Math.log(4) + 2) * 200 * SwimCluster.MILLISECOND);
        }

        private long totalPackets() {
            return cluster.latestNodePerHost().stream()
                    .mapToLong(node -> node.packetsSent)
                    .sum();
        }

        private long totalBytes() {
            return cluster.latestNodePerHost().stream()
                    .mapToLong(node -> node.bytesSent)
                    .sum();
        }

        private long totalAntiEntropyBytes() {
            return cluster.latestNodePerHost().stream()
                    .mapToLong(node -> node.exchangeBytesSent)
                    .sum();
        }
    }
}
