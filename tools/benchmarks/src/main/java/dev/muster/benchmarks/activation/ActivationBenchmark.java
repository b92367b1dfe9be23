package dev.muster.benchmarks.activation;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code activation} case. Mode {@code fresh} measures how many entities a node activates per second, counted by
 * their first replies. Mode {@code cold} measures the time until one entity in every shard of a newly formed cluster
 * has replied, which is the time the coordinator needs to allocate all shards.
 */
public final class ActivationBenchmark {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    private final BenchOptions options;
    private final ResultSheet sheet;
    private final int rounds;
    private final int shards;
    private final List<SubjectKind> kinds;

    private ActivationBenchmark(BenchOptions options, ResultSheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.rounds = options.intValue("rounds", new Defaults("8", "1"), 1000);
        this.shards = options.intValue("shards", Defaults.always("256"), 4096);
        this.kinds = options
                .choices(
                        "subjects",
                        new Defaults(String.join(",", SubjectKind.clusteredLabels()), "muster,classic"),
                        SubjectKind.clusteredLabels())
                .stream()
                .map(SubjectKind::fromLabel)
                .toList();
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        ActivationBenchmark benchmark = new ActivationBenchmark(options, sheet);
        BenchCluster.describeMachineAndPekko(sheet);
        sheet.setColumnOrder(benchmark.kinds.stream().map(SubjectKind::label).toList());
        List<String> modes = options.choices("modes", new Defaults("fresh,cold", "fresh"), List.of("fresh", "cold"));
        if (modes.contains("fresh")) {
            benchmark.measureFreshIds();
        }
        if (modes.contains("cold")) {
            for (int nodes : options.intValues("nodes", new Defaults("1,3", "1"), 9)) {
                benchmark.measureColdStart(nodes);
            }
        }
    }

    private void measureFreshIds() throws IOException, InterruptedException {
        int forks = Math.min(rounds, options.intValue("forks", new Defaults("2", "1"), 100));
        int warmUps = options.intValue("warm-ups", new Defaults("2", "1"), 1000);
        for (int fork = 0; fork < forks; fork++) {
            sheet.reportProgress("fork " + (fork + 1) + ": fresh ids");
            int measuredRounds = rounds * (fork + 1) / forks - rounds * fork / forks;
            List<BenchCluster> clusters = new ArrayList<>();
            try {
                for (SubjectKind kind : kinds) {
                    clusters.add(BenchCluster.create(clusterSpec(kind, 1)).startNodes(1));
                    clusters.get(clusters.size() - 1)
                            .child(0)
                            .ask("shards", NamedValues.empty().with("shards", shards), COMMAND_TIMEOUT);
                }
                for (int round = -warmUps; round < measuredRounds; round++) {
                    for (BenchCluster cluster : RoundOrder.forRound(clusters, round + warmUps)) {
                        runFreshIdsRound(cluster, round);
                    }
                }
            } finally {
                for (BenchCluster cluster : clusters) {
                    cluster.close();
                }
            }
        }
    }

    private void runFreshIdsRound(BenchCluster cluster, int round) throws IOException, InterruptedException {
        int entities = options.intValue("entities", new Defaults("20000", "2000"), 1_000_000);
        int countBefore = readDeadLetterCount(cluster);
        NamedValues request =
                NamedValues.empty().with("prefix", "r" + round + "-").with("entities", entities);
        NamedValues result = cluster.child(0).ask("fresh", request, COMMAND_TIMEOUT);
        requireNoNewDeadLetters(cluster, countBefore);
        if (round >= 0) {
            String cell = entities + " fresh ids";
            sheet.add(cell, "thousand/s", cluster.label(), result.getDouble("rate") / 1e3);
            sheet.add(cell, "CPU us", cluster.label(), result.getDouble("cpu") / 1e3);
        }
    }

    /**
     * Starts a new cluster for each round. The first round is discarded because it loads the JAR files into the page
     * cache.
     */
    private void measureColdStart(int nodes) throws IOException, InterruptedException {
        for (int round = -1; round < rounds; round++) {
            sheet.reportProgress("cold start of " + nodes + ", round " + round);
            for (SubjectKind kind : RoundOrder.forRound(kinds, Math.max(0, round))) {
                try (BenchCluster cluster = BenchCluster.create(clusterSpec(kind, nodes))) {
                    for (int started = 0; started < nodes; started += 3) {
                        cluster.startNodes(Math.min(3, nodes - started));
                    }
                    NamedValues result =
                            cluster.child(0).ask("shards", NamedValues.empty().with("shards", shards), COMMAND_TIMEOUT);
                    if (round >= 0) {
                        sheet.add(
                                "cold, " + nodes + " nodes",
                                "seconds to all shards",
                                kind.label(),
                                result.getDouble("seconds"));
                    }
                }
            }
        }
    }

    private BenchCluster.ClusterSpec clusterSpec(SubjectKind kind, int members) {
        return new BenchCluster.ClusterSpec(
                ActivationNode.class, kind, members, shards, BenchNodeConfig.NO_PASSIVATION);
    }

    private static int readDeadLetterCount(BenchCluster cluster) throws IOException, InterruptedException {
        return cluster.child(0)
                .ask("cost", NamedValues.empty(), COMMAND_TIMEOUT)
                .getInt("dead");
    }

    private static void requireNoNewDeadLetters(BenchCluster cluster, int countBefore)
            throws IOException, InterruptedException {
        NamedValues cost = cluster.child(0).ask("cost", NamedValues.empty(), COMMAND_TIMEOUT);
        if (cost.getInt("dead") != countBefore) {
            throw new IllegalStateException(cluster.label() + " had dead letters: " + cost.getString("last"));
        }
    }
}
