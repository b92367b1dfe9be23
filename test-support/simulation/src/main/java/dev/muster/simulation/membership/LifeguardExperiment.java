package dev.muster.simulation.membership;

import dev.muster.faults.DrainOrder;
import dev.muster.faults.Slowness;
import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Repeats the experiments of the Lifeguard paper (section V) in virtual time. Some of 128 nodes temporarily hang when
 * they send or receive a message. An additional scenario, which is not in the paper, has CPU-starved nodes that run
 * only in short time slices. Faults start after 15 s, and a run ends at 120 s.
 */
final class LifeguardExperiment {
    static final int NODES = 128;
    private static final long WARMUP_NANOS = 15 * SwimCluster.SECOND;
    private static final long END_NANOS = 120 * SwimCluster.SECOND;
    private static final int[] BLOCKED_NODE_COUNTS = {1, 4, 8, 12, 16, 20, 24, 28, 32};
    private static final long[] LONG_PAUSES_MILLIS = {16_384, 32_768};
    private static final long[] PAUSES_MILLIS = {128, 512, 2_048, 8_192, 16_384, 32_768};
    private static final long[] INTERVALS_MILLIS = {1, 4, 16, 64, 256, 1_024, 4_096, 16_384};
    private static final int[] SLOW_NODE_COUNTS = {4, 8, 16, 32};

    private LifeguardExperiment() {}

    /**
     * The measurements of one or more runs.
     *
     * @param firstDetection the times from making a node hang until the first node declared it unreachable
     * @param fullDissemination the times from making a node hang until the last healthy node declared it unreachable
     * @param counts the counters, such as packets sent and false positives, by name
     */
    record Measurements(Percentiles firstDetection, Percentiles fullDissemination, Map<String, Double> counts) {
        static Measurements empty() {
            return new Measurements(new Percentiles(), new Percentiles(), new TreeMap<>());
        }

        void add(Measurements other) {
            firstDetection.addAll(other.firstDetection);
            fullDissemination.addAll(other.fullDissemination);
            other.counts.forEach((name, value) -> counts.merge(name, value, Double::sum));
        }

        double ratePerNodePerSecond(String name) {
            return count(name) / count("node-seconds");
        }

        double count(String name) {
            return counts.getOrDefault(name, 0.0);
        }
    }

    /**
     * Compares plain SWIM, Lifeguard and Muster in three scenarios: nodes that hang once, nodes that hang repeatedly,
     * and CPU-starved nodes. {@code --seeds} sets how often the first and the last are repeated.
     */
    static ExperimentReport run(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        Map<SwimVariant, Measurements> singleHangResults = new EnumMap<>(SwimVariant.class);
        Map<SwimVariant, Measurements> repeatedHangResults = new EnumMap<>(SwimVariant.class);
        Map<SwimVariant, Measurements> cpuStarvationResults = new EnumMap<>(SwimVariant.class);
        for (SwimVariant variant : SwimVariant.values()) {
            String name = "lifeguard." + variant.name().toLowerCase(Locale.ROOT);
            singleHangResults.put(
                    variant, measureWithNodesHangingOnce(variant, options.firstSeed(), options.seedsOr(3)));
            printDetectionTimes(
                    report,
                    name + ".first-seconds",
                    measurementsOf(singleHangResults, variant).firstDetection());
            printDetectionTimes(
                    report,
                    name + ".full-seconds",
                    measurementsOf(singleHangResults, variant).fullDissemination());
            repeatedHangResults.put(variant, measureWithNodesHangingRepeatedly(variant, options.firstSeed(), 1));
            printFalsePositivesAndTraffic(report, name + ".interval", measurementsOf(repeatedHangResults, variant));
            cpuStarvationResults.put(
                    variant, measureWithCpuStarvedNodes(variant, options.firstSeed(), options.seedsOr(3)));
            printFalsePositivesAndTraffic(report, name + ".slow", measurementsOf(cpuStarvationResults, variant));
        }
        checkTargets(report, singleHangResults, repeatedHangResults, cpuStarvationResults);
        return report;
    }

    private static void printDetectionTimes(ExperimentReport report, String name, Percentiles seconds) {
        report.print(name + ".samples", seconds.count());
        report.print(name + ".median", seconds.percentileSeconds(50));
        report.print(name + ".p99", seconds.percentileSeconds(99));
        report.print(name + ".p999", seconds.percentileSeconds(99.9));
    }

    private static void printFalsePositivesAndTraffic(ExperimentReport report, String name, Measurements measurements) {
        report.print(name + ".runs", measurements.count("runs"));
        report.print(name + ".false-alarms", measurements.count("false-alarms"));
        report.print(name + ".false-alarms-at-healthy", measurements.count("false-alarms-at-healthy"));
        report.print(name + ".packets-per-node-second", measurements.ratePerNodePerSecond("packets"));
        report.print(name + ".bytes-per-node-second", measurements.ratePerNodePerSecond("bytes"));
    }

    /**
     * Checks that plain SWIM reproduces the paper's results, which validates the simulator, and that Muster meets its
     * own targets.
     */
    private static void checkTargets(
            ExperimentReport report,
            Map<SwimVariant, Measurements> singleHangResults,
            Map<SwimVariant, Measurements> repeatedHangResults,
            Map<SwimVariant, Measurements> cpuStarvationResults) {
        Measurements swim = measurementsOf(singleHangResults, SwimVariant.SWIM);
        Measurements muster = measurementsOf(singleHangResults, SwimVariant.MUSTER);
        double swimLoad = measurementsOf(repeatedHangResults, SwimVariant.SWIM).ratePerNodePerSecond("packets");
        double musterLoad =
                measurementsOf(repeatedHangResults, SwimVariant.MUSTER).ratePerNodePerSecond("packets");
        double musterSlow =
                measurementsOf(cpuStarvationResults, SwimVariant.MUSTER).count("false-alarms");
        report.printAndRequireNear(
                "lifeguard.target.swim-first-median", swim.firstDetection().percentileSeconds(50), 12.44, 0.05);
        report.printAndRequireNear(
                "lifeguard.target.swim-full-median", swim.fullDissemination().percentileSeconds(50), 12.90, 0.05);
        report.printAndRequireNear("lifeguard.target.swim-packets", swimLoad, 6.1, 0.1);
        report.printAndRequireAtMost(
                "lifeguard.target.muster-first-median", muster.firstDetection().percentileSeconds(50), 6.5);
        report.printAndRequireAtMost(
                "lifeguard.target.muster-first-p99", muster.firstDetection().percentileSeconds(99), 12);
        report.printAndRequireAtMost(
                "lifeguard.target.muster-false-alarms-at-healthy",
                measurementsOf(repeatedHangResults, SwimVariant.MUSTER).count("false-alarms-at-healthy"),
                0);
        double blocks = muster.count("blocks");
        report.recordFailureUnless(
                muster.firstDetection().count() == blocks
                        && muster.fullDissemination().count() == blocks,
                "each of the " + blocks
                        + " blocked nodes must be detected by all healthy nodes, but the numbers of first and "
                        + "full detections were " + muster.firstDetection().count() + " and "
                        + muster.fullDissemination().count());
        report.recordFailureUnless(
                measurementsOf(cpuStarvationResults, SwimVariant.SWIM).count("false-alarms") > 0,
                "plain SWIM must produce false positives in the slow scenario");
        report.printAndRequireAtMost(
                "lifeguard.target.slow-false-alarms-to-swim",
                musterSlow
                        / Math.max(
                                1,
                                measurementsOf(cpuStarvationResults, SwimVariant.SWIM)
                                        .count("false-alarms")),
                0.1);
        report.printAndRequireAtMost(
                "lifeguard.target.slow-false-alarms-beyond-lifeguard",
                musterSlow
                        - measurementsOf(cpuStarvationResults, SwimVariant.LIFEGUARD)
                                .count("false-alarms"),
                0);
        report.printAndRequireAtMost("lifeguard.target.muster-packets-to-swim", musterLoad / swimLoad, 1.25);
    }

    private static Measurements measurementsOf(Map<SwimVariant, Measurements> allMeasurements, SwimVariant variant) {
        return Objects.requireNonNull(allMeasurements.get(variant));
    }

    /**
     * Measures detection time by making some nodes hang once, for long enough that the others must declare them
     * unreachable. This is the paper's Threshold experiment.
     */
    static Measurements measureWithNodesHangingOnce(SwimVariant variant, long seed, int repetitions) {
        return sum(IntStream.range(0, repetitions * BLOCKED_NODE_COUNTS.length * LONG_PAUSES_MILLIS.length)
                .parallel()
                .mapToObj(run -> {
                    int faultyNodes = BLOCKED_NODE_COUNTS[run % BLOCKED_NODE_COUNTS.length];
                    long pause = LONG_PAUSES_MILLIS[run / BLOCKED_NODE_COUNTS.length % LONG_PAUSES_MILLIS.length];
                    return new LifeguardRun(variant, seed + run, faultyNodes)
                            .runWithHangingNodes(pause * SwimCluster.MILLISECOND, END_NANOS);
                })
                .toList());
    }

    /**
     * Measures false positives and network load while some nodes repeatedly hang and resume. Each repetition runs one
     * simulation for every combination of the number of hanging nodes, the length of a hang, and the time between
     * hangs. This is the paper's Interval experiment.
     */
    static Measurements measureWithNodesHangingRepeatedly(SwimVariant variant, long seed, int repetitions) {
        int grid = BLOCKED_NODE_COUNTS.length * PAUSES_MILLIS.length * INTERVALS_MILLIS.length;
        return sum(IntStream.range(0, repetitions * grid)
                .parallel()
                .mapToObj(run -> {
                    int faultyNodes = BLOCKED_NODE_COUNTS[run % BLOCKED_NODE_COUNTS.length];
                    long pause = PAUSES_MILLIS[run / BLOCKED_NODE_COUNTS.length % PAUSES_MILLIS.length];
                    long interval = INTERVALS_MILLIS[
                            run / BLOCKED_NODE_COUNTS.length / PAUSES_MILLIS.length % INTERVALS_MILLIS.length];
                    return new LifeguardRun(variant, seed + run, faultyNodes)
                            .runWithHangingNodes(pause * SwimCluster.MILLISECOND, interval * SwimCluster.MILLISECOND);
                })
                .toList());
    }

    /**
     * Measures false positives while some nodes are starved of CPU for 105 s. They run for 10 ms after each gap of 200
     * to 2000 ms, and need 2 ms per message.
     */
    static Measurements measureWithCpuStarvedNodes(SwimVariant variant, long seed, int repetitions) {
        return sum(IntStream.range(0, repetitions * SLOW_NODE_COUNTS.length)
                .parallel()
                .mapToObj(run -> new LifeguardRun(variant, seed + run, SLOW_NODE_COUNTS[run % SLOW_NODE_COUNTS.length])
                        .runWithSlowNodes())
                .toList());
    }

    private static Measurements sum(List<Measurements> allMeasurements) {
        Measurements sum = Measurements.empty();
        allMeasurements.forEach(sum::add);
        return sum;
    }

    private static final class LifeguardRun {
        private final SwimCluster cluster;
        private final Set<String> faultyNodes = new TreeSet<>();
        private final Map<NodeId, Long> blockedAt = new HashMap<>();
        private final Map<NodeId, Set<String>> detectedBy = new HashMap<>();
        private final Measurements measurements = Measurements.empty();
        private int blocks;

        LifeguardRun(SwimVariant variant, long seed, int faultyNodeCount) {
            this.cluster = SwimCluster.createFormed(seed, NODES, variant);
            List<String> names = new ArrayList<>(cluster.hostNames());
            Collections.shuffle(names, new Random(seed));
            faultyNodes.addAll(names.subList(0, faultyNodeCount));
            cluster.invariants.exemptHosts.addAll(faultyNodes);
            cluster.addObserver((observer, before, after) -> {
                if (after.status() == Status.UNREACHABLE
                        && before.map(previous -> previous.status() != Status.UNREACHABLE)
                                .orElse(true)) {
                    recordDetectionTime(observer, after.node());
                }
            });
        }

        Measurements runWithHangingNodes(long pauseNanos, long intervalNanos) {
            faultyNodes.forEach(name -> cluster.network.scheduleAt(
                    WARMUP_NANOS, () -> hangNodeRepeatedly(name, pauseNanos, intervalNanos)));
            cluster.network.runUntil(END_NANOS);
            return collectTrafficAndFalsePositiveCounts();
        }

        private void hangNodeRepeatedly(String name, long pauseNanos, long intervalNanos) {
            NodeId node = cluster.node(name).id;
            blockedAt.put(node, cluster.network.nowNanos());
            blocks++;
            detectedBy.remove(node);
            cluster.network.blockOnNextSend(name);
            long resumeNanos = cluster.network.nowNanos() + pauseNanos;
            cluster.network.scheduleAt(resumeNanos, () -> {
                blockedAt.remove(node);
                cluster.network.resume(name);
            });
            cluster.network.scheduleAt(
                    resumeNanos + intervalNanos, () -> hangNodeRepeatedly(name, pauseNanos, intervalNanos));
        }

        Measurements runWithSlowNodes() {
            Slowness slowness = new Slowness(
                    10 * SwimCluster.MILLISECOND,
                    200 * SwimCluster.MILLISECOND,
                    2_000 * SwimCluster.MILLISECOND,
                    2 * SwimCluster.MILLISECOND,
                    1_024,
                    DrainOrder.TIMERS_FIRST);
            faultyNodes.forEach(
                    name -> cluster.network.scheduleAt(WARMUP_NANOS, () -> cluster.network.slowDown(name, slowness)));
            cluster.network.runUntil(END_NANOS);
            return collectTrafficAndFalsePositiveCounts();
        }

        private void recordDetectionTime(SwimNode observer, NodeId node) {
            Long since = blockedAt.get(node);
            if (since == null) {
                return;
            }
            long elapsedNanos = cluster.network.nowNanos() - since;
            Set<String> detectors = detectedBy.computeIfAbsent(node, first -> new TreeSet<>());
            if (detectors.isEmpty()) {
                measurements.firstDetection().add(elapsedNanos);
            }
            detectors.add(observer.name);
            long healthy = detectors.stream()
                    .filter(name -> !faultyNodes.contains(name))
                    .count();
            if (healthy == NODES - faultyNodes.size() && !faultyNodes.contains(observer.name)) {
                measurements.fullDissemination().add(elapsedNanos);
            }
        }

        private Measurements collectTrafficAndFalsePositiveCounts() {
            double nodeSeconds = NODES * (END_NANOS / (double) SwimCluster.SECOND);
            long packets = cluster.latestNodePerHost().stream()
                    .mapToLong(node -> node.packetsSent + node.exchangePacketsSent)
                    .sum();
            long bytes = cluster.latestNodePerHost().stream()
                    .mapToLong(node -> node.bytesSent + node.exchangeBytesSent)
                    .sum();
            long atHealthy = cluster.invariants.falsePositives.stream()
                    .filter(name -> !faultyNodes.contains(name))
                    .count();
            Map<String, Double> counts = measurements.counts();
            counts.put("runs", 1.0);
            counts.put("blocks", (double) blocks);
            counts.put("node-seconds", nodeSeconds);
            counts.put("packets", (double) packets);
            counts.put("bytes", (double) bytes);
            counts.put("false-alarms", (double) cluster.invariants.falsePositives.size());
            counts.put("false-alarms-at-healthy", (double) atHealthy);
            return measurements;
        }
    }
}
