package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.CompilerCpuTime;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The {@code idle} case. Measures the CPU time and the threads of complete nodes with default JVM settings. The
 * clusters of all subjects run side by side and grow from one size to the next, so every round measures them under the
 * same conditions.
 */
public final class IdleNodeBenchmark {
    private static final List<String> SUBJECTS = List.of("muster", "pekko");
    /** Makes Muster behave as on separate hosts, which share no lock files. */
    private static final List<String> PROPERTIES =
            List.of("-Dmuster.profile=lan", "-Dmuster.downing.lock-directory=/dev/null");

    private static final int SHARDS = 256;
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(90);

    private IdleNodeBenchmark() {}

    /** The nodes of one subject. The first is the seed. */
    private record Nodes(BuildVariant variant, List<NodeEndpoint> endpoints, List<BenchProcess> children) {
        String subject() {
            return variant.label();
        }

        BenchProcess launchNext(Path directory) throws IOException {
            NodeEndpoint endpoint = NodeEndpoint.freeLoopback();
            endpoints.add(endpoint);
            NamedValues params = new BenchNodeConfig(
                            endpoint,
                            endpoints.get(0),
                            SHARDS,
                            BenchNodeConfig.NO_PASSIVATION,
                            directory.resolve(subject() + children.size()))
                    .toParams()
                    .with("subject", variant.subject());
            BenchProcess child = variant.start(IdleNode.class, PROPERTIES, params);
            children.add(child);
            return child;
        }

        /** Returns the usage of each node, with the CPU time of its JIT compilers as {@code compilers}. */
        List<NamedValues> readUsage() throws IOException, InterruptedException {
            List<NamedValues> usage = new ArrayList<>(askAll("spent"));
            for (int node = 0; node < usage.size(); node++) {
                usage.set(
                        node,
                        usage.get(node)
                                .with(
                                        "compilers",
                                        CompilerCpuTime.nanos(children.get(node).pid())));
            }
            return usage;
        }

        List<NamedValues> askAll(String command) throws IOException, InterruptedException {
            return BenchProcess.askAll(
                    children, command, NamedValues.empty().with("members", children.size()), COMMAND_TIMEOUT);
        }
    }

    /** Measures the sizes in ascending order. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<Nodes> clusters =
                BuildVariant.fromOptions(options, Defaults.always(String.join(",", SUBJECTS)), SUBJECTS).stream()
                        .map(variant -> new Nodes(variant, new ArrayList<>(), new ArrayList<>()))
                        .toList();
        List<Integer> sizes = options.intValues("nodes", new Defaults("3,9", "3"), IdleCostBenchmark.MAX_NODES).stream()
                .sorted()
                .toList();
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        int seconds = options.intValue("seconds", new Defaults("30", "3"), 3600);
        int settleSeconds = options.intValue("settle", new Defaults("70", "2"), 3600);
        sheet.setColumnOrder(clusters.stream().map(Nodes::subject).toList());
        BenchCluster.describeMachine(sheet, List.of());
        sheet.addNote("all figures are per node; muster has the lan profile, and pekko runs Cluster Sharding");
        Path directory = Files.createTempDirectory("muster-bench");
        try {
            for (int size : sizes) {
                sheet.reportProgress("growing to " + size + " nodes");
                grow(clusters, size, directory);
                TimeUnit.SECONDS.sleep(settleSeconds);
                for (int round = 0; round < rounds; round++) {
                    sheet.reportProgress(size + " nodes, round " + (round + 1));
                    measureRound(clusters, seconds, sheet);
                }
            }
        } finally {
            clusters.forEach(cluster -> cluster.children().forEach(BenchProcess::close));
            WorkDirectory.deleteRecursively(directory);
        }
    }

    /** Starts one node of each subject at a time, because more would slow all of them down on a few processors. */
    private static void grow(List<Nodes> clusters, int size, Path directory) throws IOException, InterruptedException {
        while (clusters.get(0).children().size() < size) {
            List<BenchProcess> starting = new ArrayList<>();
            for (Nodes cluster : clusters) {
                starting.add(cluster.launchNext(directory));
            }
            for (BenchProcess child : starting) {
                child.awaitReady();
            }
        }
        for (Nodes cluster : clusters) {
            cluster.askAll("reach");
        }
    }

    private static void measureRound(List<Nodes> clusters, int seconds, ResultSheet sheet)
            throws IOException, InterruptedException {
        List<List<NamedValues>> before = new ArrayList<>();
        for (Nodes cluster : clusters) {
            before.add(cluster.readUsage());
        }
        TimeUnit.SECONDS.sleep(seconds);
        for (int index = 0; index < clusters.size(); index++) {
            Nodes cluster = clusters.get(index);
            List<NamedValues> after = cluster.readUsage();
            String cell = after.size() + " nodes";
            double cpuMillis = IdleCostRates.cpuMillis(before.get(index), after);
            double compilerMillis = IdleCostRates.meanRate(before.get(index), after, "compilers") / 1e6;
            sheet.add(cell, "CPU ms per second", cluster.subject(), cpuMillis);
            sheet.add(cell, "without compilers", cluster.subject(), cpuMillis - compilerMillis);
            sheet.add(
                    cell,
                    "Java threads",
                    cluster.subject(),
                    after.stream()
                            .mapToInt(usage -> usage.getInt("threads"))
                            .average()
                            .orElseThrow());
        }
    }
}
