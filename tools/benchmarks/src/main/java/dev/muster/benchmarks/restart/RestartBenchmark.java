package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Profile;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;

/**
 * The {@code restart} case. Measures the latency of fixed-rate asks from the other nodes while a node is killed,
 * paused, restarted or leaves. It also measures the first requests after startup: sequential asks to new entities after
 * all nodes have started together, and a burst of asks on a single new node.
 */
public final class RestartBenchmark {
    private static final List<String> MODES = List.of("burst", "silence", "start", "quiet", "leave", "restart", "kill");
    private static final List<String> MODES_UNDER_LOAD = List.of("quiet", "kill", "leave", "restart");
    private static final int NODES = 3;
    private static final int MANY_NODES = 5;
    private static final List<Integer> PAUSED_NODES = List.of(3, 4);
    /** The delay before the disruption, so that requests are already in flight when it starts. */
    private static final Duration DISRUPTION_DELAY = Duration.ofSeconds(1);

    private final ResultSheet sheet;
    private final int entities;
    private final int shards;
    private final int rate;
    private final int seconds;
    private final Duration settle;

    private RestartBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        this.entities = options.intValue("entities", new Defaults("2000", "200"), 100_000);
        this.shards = options.intValue("shards", Defaults.always("256"), 4096);
        this.rate = options.intValue("rate", Defaults.always("100"), 10_000);
        this.seconds = options.intValue("seconds", new Defaults("8", "4"), 600);
        this.settle = Duration.ofSeconds(options.intValue("settle", new Defaults("8", "2"), 600));
    }

    /** Starts new clusters for each subject in every round. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        RestartBenchmark benchmark = new RestartBenchmark(options, sheet);
        BenchCluster.describeMachineAndPekko(sheet);
        sheet.addNote("additional JVM flags: " + String.join(" ", RestartCluster.JVM_FLAGS));
        List<String> modes = options.choices("modes", new Defaults(String.join(",", MODES), "quiet,leave"), MODES);
        List<BuildVariant> variants = BuildVariant.fromOptions(
                options, new Defaults(String.join(",", RestartSubject.labels()), "muster"), RestartSubject.labels());
        sheet.setColumnOrder(variants.stream().map(BuildVariant::label).toList());
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        for (int round = 0; round < rounds; round++) {
            for (BuildVariant variant : RoundOrder.forRound(variants, round)) {
                sheet.reportProgress("round " + (round + 1) + " of " + rounds + ", " + variant.label());
                benchmark.measure(variant, modes);
            }
        }
    }

    private void measure(BuildVariant variant, List<String> modes) throws IOException, InterruptedException {
        if (modes.contains("burst")) {
            try (RestartCluster cluster = new RestartCluster(variant, 1, shards, entities, Profile.LOCAL)) {
                measureAfterStart(variant, cluster, "burst");
            }
        }
        if (modes.contains("silence")) {
            try (RestartCluster cluster = new RestartCluster(variant, MANY_NODES, shards, entities, Profile.LAN)) {
                measureUnderLoad(variant, cluster, "silence");
            }
        }
        List<String> underLoad =
                modes.stream().filter(MODES_UNDER_LOAD::contains).toList();
        if (modes.contains("start") || !underLoad.isEmpty()) {
            try (RestartCluster cluster = new RestartCluster(variant, NODES, shards, entities, Profile.LOCAL)) {
                if (modes.contains("start")) {
                    measureAfterStart(variant, cluster, "start");
                }
                for (String mode : underLoad) {
                    measureUnderLoad(variant, cluster, mode);
                }
            }
        }
    }

    /**
     * Runs the asks twice. The second pass shows the time that remains once the code is compiled and the shards and
     * entities are active.
     */
    private void measureAfterStart(BuildVariant variant, RestartCluster cluster, String mode)
            throws IOException, InterruptedException {
        NamedValues results = cluster.ask(0, mode);
        String cell = mode + ", " + shards + " shards";
        sheet.add(cell, "first reply ms", variant.label(), results.getDouble("first"));
        sheet.add(cell, "all replies ms", variant.label(), results.getDouble("all"));
        sheet.add(cell, "second pass ms", variant.label(), cluster.ask(0, mode).getDouble("all"));
    }

    /** Records the latencies of the worst-affected caller and the failures of all callers. */
    private void measureUnderLoad(BuildVariant variant, RestartCluster cluster, String mode)
            throws IOException, InterruptedException {
        cluster.restartStoppedNode();
        cluster.ask(0, "fill");
        Thread.sleep(settle.toMillis());
        int last = NODES - 1;
        List<NamedValues> results = new ArrayList<>();
        switch (mode) {
            case "kill" -> results.addAll(runLoadDuring(cluster, List.of(last), seconds, () -> cluster.kill(last)));
            case "leave" -> results.addAll(runLoadDuring(cluster, List.of(last), seconds, () -> cluster.leave(last)));
            case "restart" -> {
                for (int node = 0; node < NODES; node++) {
                    int restarted = node;
                    results.addAll(runLoadDuring(cluster, List.of(node), 2 * seconds, () -> {
                        cluster.leave(restarted);
                        cluster.restartStoppedNode();
                    }));
                }
            }
            case "silence" ->
                results.addAll(runLoadDuring(cluster, PAUSED_NODES, 2 * seconds, () -> {
                    for (int node : PAUSED_NODES) {
                        cluster.pause(node);
                    }
                }));
            default -> results.addAll(runLoadDuring(cluster, List.of(), seconds, () -> {}));
        }
        sheet.add(mode, "p99 ms", variant.label(), summarize(results, "p99").getMax() / 1e3);
        sheet.add(
                mode, "longest ms", variant.label(), summarize(results, "most").getMax() / 1e3);
        sheet.add(mode, "failed", variant.label(), summarize(results, "failed").getSum());
    }

    private static DoubleSummaryStatistics summarize(List<NamedValues> results, String figure) {
        return results.stream().mapToDouble(result -> result.getDouble(figure)).summaryStatistics();
    }

    @FunctionalInterface
    private interface Disruption {
        void apply() throws IOException, InterruptedException;
    }

    /**
     * Warms up the cluster, then sends asks from all unaffected nodes while the disruption is applied, and returns each
     * caller's results.
     */
    private List<NamedValues> runLoadDuring(
            RestartCluster cluster, List<Integer> affectedNodes, int loadSeconds, Disruption disruption)
            throws IOException, InterruptedException {
        cluster.warmUpEntities();
        List<BenchProcess> callers = cluster.startLoadExceptOn(affectedNodes, rate, loadSeconds);
        Thread.sleep(DISRUPTION_DELAY.toMillis());
        disruption.apply();
        List<NamedValues> results = new ArrayList<>();
        for (BenchProcess caller : callers) {
            results.add(RestartCluster.awaitResult(caller));
        }
        return results;
    }
}
