package dev.muster.benchmarks.startup;

import dev.muster.benchmarks.activation.ActivationNode;
import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The {@code startup} case. Launches all JVMs of a new cluster at once and waits until every member is Up and an entity
 * has replied. It records the elapsed time, and the total CPU time and resident memory of the JVMs at that point.
 */
public final class StartupBenchmark {
    /** JVM flags for a fast start. They override the garbage collector that {@link BenchCluster#JVM_FLAGS} selects. */
    private static final List<String> JVM_FLAGS =
            List.of("-XX:-UseG1GC", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xms256m", "-Xmx256m", "-Xmn85m");

    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);
    private static final int SHARDS = 256;

    private StartupBenchmark() {}

    private record StartupCost(double seconds, double cpuSeconds, double mebibytes) {}

    /**
     * Measures a new cluster for each subject, size and round. One unmeasured start per subject first loads the JAR
     * files into the page cache.
     */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> labels =
                options.choices("subjects", Defaults.always("muster,typed"), SubjectKind.clusteredLabels());
        List<Integer> sizes = options.intValues("nodes", new Defaults("1,3", "3"), 9);
        int rounds = options.intValue("rounds", new Defaults("8", "1"), 1000);
        BenchCluster.describeMachineAndPekko(sheet);
        sheet.addNote("additional JVM flags: " + String.join(" ", JVM_FLAGS));
        sheet.setColumnOrder(labels);
        for (String label : labels) {
            measure(SubjectKind.fromLabel(label), 1);
        }
        for (int size : sizes) {
            String cell = size + (size == 1 ? " node" : " nodes");
            for (int round = 0; round < rounds; round++) {
                for (String label : RoundOrder.forRound(labels, round)) {
                    sheet.reportProgress(cell + ", round " + (round + 1) + ", " + label);
                    StartupCost startupCost = measure(SubjectKind.fromLabel(label), size);
                    sheet.add(cell, "wall seconds", label, startupCost.seconds());
                    sheet.add(cell, "CPU seconds", label, startupCost.cpuSeconds());
                    sheet.add(cell, "resident MiB", label, startupCost.mebibytes());
                }
            }
        }
    }

    private static StartupCost measure(SubjectKind kind, int size) throws IOException, InterruptedException {
        BenchCluster.ClusterSpec spec =
                new BenchCluster.ClusterSpec(ActivationNode.class, kind, 1, SHARDS, BenchNodeConfig.NO_PASSIVATION);
        try (BenchCluster cluster =
                BenchCluster.create(spec, new BenchCluster.NodeLaunchOptions(NodeEndpoint::freeLoopback, JVM_FLAGS))) {
            long startNanos = System.nanoTime();
            cluster.startNodes(size);
            cluster.child(0)
                    .ask("fresh", NamedValues.empty().with("prefix", "first").with("entities", 1), COMMAND_TIMEOUT);
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            double cpuSeconds = 0;
            double mebibytes = 0;
            for (BenchProcess child : cluster.children()) {
                cpuSeconds +=
                        child.ask("cost", NamedValues.empty(), COMMAND_TIMEOUT).getDouble("cpu") / 1e9;
                mebibytes += residentMebibytes(child.pid());
            }
            return new StartupCost(seconds, cpuSeconds, mebibytes);
        }
    }

    private static double residentMebibytes(long pid) throws IOException {
        Path status = Path.of("/proc", Long.toString(pid), "status");
        return Files.readAllLines(status).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToDouble(line -> Double.parseDouble(line.replaceAll("[^0-9]", "")) / 1024)
                .findFirst()
                .orElseThrow();
    }
}
