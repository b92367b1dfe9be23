package dev.muster.benchmarks.remote;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.KeyDistribution;
import dev.muster.benchmarks.load.LoadNode;
import dev.muster.benchmarks.load.LoadSpec;
import dev.muster.benchmarks.load.RoundResult;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.load.TcpEchoNode;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The {@code remote} case. One JVM sends messages over the loopback interface to entities that are all hosted by
 * another. It first measures the maximum throughput of tells and asks. It then measures ask latency at two fixed rates:
 * half of the subject's own throughput, and half of the slowest subject's. The subject {@code tcp} is a bare echo with
 * the same windows, which shows what the machine allows.
 */
public final class RemoteMessagingBenchmark {
    private static final int SHARDS = 256;
    /** Stays below the 3072 queued messages at which Artery starts to drop them. */
    private static final int TELL_WINDOW = 2048;

    private static final int ASK_WINDOW = 64;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(4);
    private static final List<String> SUBJECTS = Stream.concat(
                    SubjectKind.clusteredLabels().stream(), Stream.of(TcpEchoNode.LABEL))
            .toList();

    private final BenchOptions options;
    private final ResultSheet sheet;
    private final int rounds;
    private final int warmUps;
    private final Duration roundDuration;
    private final Map<BenchCluster, List<Double>> askRates = new LinkedHashMap<>();

    private RemoteMessagingBenchmark(BenchOptions options, ResultSheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.rounds = options.intValue("rounds", new Defaults("8", "1"), 1000);
        this.warmUps = options.intValue("warm-ups", new Defaults("3", "1"), 1000);
        this.roundDuration = Duration.ofSeconds(options.intValue("seconds", new Defaults("4", "1"), 600));
    }

    /** Measures every load configuration in each fork. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        RemoteMessagingBenchmark benchmark = new RemoteMessagingBenchmark(options, sheet);
        BenchCluster.describeMachineAndPekko(sheet);
        sheet.addNote("window shared by all senders: " + TELL_WINDOW + " tells, " + ASK_WINDOW
                + " asks; row labels: mode, entities, key distribution, senders; CPU time of both processes");
        int forks = Math.min(benchmark.rounds, options.intValue("forks", new Defaults("2", "1"), 100));
        for (int fork = 0; fork < forks; fork++) {
            for (int entities : options.intValues("entities", new Defaults("20000", "200"), 1_000_000)) {
                benchmark.runFork(
                        fork, entities, benchmark.rounds * (fork + 1) / forks - benchmark.rounds * fork / forks);
            }
        }
    }

    private void runFork(int fork, int entities, int measuredRounds) throws IOException, InterruptedException {
        List<BenchCluster> clusters = new ArrayList<>();
        askRates.clear();
        try {
            List<BuildVariant> variants = BuildVariant.fromOptions(
                    options, new Defaults(String.join(",", SUBJECTS), "muster," + TcpEchoNode.LABEL), SUBJECTS);
            sheet.setColumnOrder(variants.stream().map(BuildVariant::label).toList());
            for (BuildVariant variant : variants) {
                clusters.add(startCluster(variant, entities));
            }
            Set<LoadSpec.Mode> warmedUpModes = EnumSet.noneOf(LoadSpec.Mode.class);
            for (LoadSpec load : loadSpecs(entities)) {
                sheet.reportProgress("fork " + (fork + 1) + ": " + cellLabel(load));
                int warmUpRounds = warmedUpModes.add(load.mode()) ? this.warmUps : 1;
                for (int round = -warmUpRounds; round < measuredRounds; round++) {
                    for (BenchCluster cluster : RoundOrder.forRound(clusters, fork + Math.max(0, round))) {
                        measureRound(cluster, load, round);
                    }
                }
            }
            measureLatencies(clusters, entities, fork, measuredRounds);
            for (BenchCluster cluster : clusters) {
                requireAllEntitiesRemote(cluster);
            }
        } finally {
            for (BenchCluster cluster : clusters) {
                cluster.close();
            }
        }
    }

    private BenchCluster startCluster(BuildVariant variant, int entities) throws IOException, InterruptedException {
        OptionalInt core = options.choices("cores", Defaults.always("shared"), List.of("shared", "own"))
                        .contains("own")
                ? OptionalInt.of(0)
                : OptionalInt.empty();
        Class<?> main = variant.subject().equals(TcpEchoNode.LABEL) ? TcpEchoNode.class : LoadNode.class;
        BenchCluster cluster = BenchCluster.create(
                new BenchCluster.ClusterSpec(main, variant, 2, SHARDS, BenchNodeConfig.NO_PASSIVATION));
        cluster.startNodes(2, core);
        cluster.child(0).ask("prepare-in", receiverPidParams(cluster).with("entities", entities), COMMAND_TIMEOUT);
        return cluster;
    }

    private List<LoadSpec> loadSpecs(int entities) {
        List<LoadSpec> loads = new ArrayList<>();
        for (String keys : options.choices("keys", new Defaults("uniform,zipf", "uniform"), KeyDistribution.NAMES)) {
            for (int senders : options.intValues("senders", new Defaults("1,2", "1"), 16)) {
                for (String name : options.choices("modes", Defaults.always("tell,ask"), LoadSpec.Mode.NAMES)) {
                    LoadSpec.Mode mode = LoadSpec.Mode.fromName(name);
                    int window = (mode == LoadSpec.Mode.TELL ? TELL_WINDOW : ASK_WINDOW) / senders;
                    loads.add(new LoadSpec(
                            mode, entities, KeyDistribution.fromName(keys), senders, window, roundDuration));
                }
            }
        }
        return loads;
    }

    private void measureRound(BenchCluster cluster, LoadSpec load, int roundNumber)
            throws IOException, InterruptedException {
        RoundResult round = RoundResult.measure(cluster, load);
        if (roundNumber < 0) {
            return;
        }
        String cell = cellLabel(load);
        sheet.add(cell, "thousand/s", cluster.label(), round.rate() / 1e3);
        sheet.add(cell, "CPU ns", cluster.label(), round.cpuNanos());
        if (load.mode() == LoadSpec.Mode.ASK) {
            askRates.computeIfAbsent(cluster, any -> new ArrayList<>()).add(round.rate());
        }
    }

    private static String cellLabel(LoadSpec load) {
        NamedValues params = load.toParams();
        return params.getString("mode") + " " + load.entities() + " " + params.getString("keys") + " " + load.senders();
    }

    private void measureLatencies(List<BenchCluster> clusters, int entities, int fork, int measuredRounds)
            throws IOException, InterruptedException {
        sheet.reportProgress("fork " + (fork + 1) + ": latency");
        double slowest = askRates.values().stream()
                .mapToDouble(RemoteMessagingBenchmark::median)
                .min()
                .orElse(0);
        for (int round = 0; round < measuredRounds && slowest > 0; round++) {
            for (BenchCluster cluster : RoundOrder.forRound(clusters, fork + round)) {
                measureLatencyAtRate(
                        "ask " + entities + " at half its own rate",
                        cluster,
                        median(askRates.getOrDefault(cluster, List.of(slowest))) / 2);
            }
            for (BenchCluster cluster : RoundOrder.forRound(clusters, fork + round)) {
                measureLatencyAtRate("ask " + entities + " at half the slowest rate", cluster, slowest / 2);
            }
        }
    }

    private void measureLatencyAtRate(String cell, BenchCluster cluster, double rate)
            throws IOException, InterruptedException {
        NamedValues pace = NamedValues.empty().with("rate", rate).with("millis", roundDuration.toMillis());
        NamedValues result = cluster.child(0).ask("pace", pace, roundDuration.plus(COMMAND_TIMEOUT));
        sheet.add(cell, "asks/s", cluster.label(), rate);
        sheet.add(cell, "p50 us", cluster.label(), result.getDouble("p50"));
        sheet.add(cell, "p99 us", cluster.label(), result.getDouble("p99"));
        sheet.add(cell, "p99.9 us", cluster.label(), result.getDouble("p999"));
    }

    /** A shard that moved to the sender's node would inflate the subject's results. */
    private static void requireAllEntitiesRemote(BenchCluster cluster) throws IOException, InterruptedException {
        int localEntities = cluster.child(0)
                .ask("count-not-in", receiverPidParams(cluster), COMMAND_TIMEOUT)
                .getInt("others");
        if (localEntities > 0) {
            throw new IllegalStateException(
                    localEntities + " entities of " + cluster.label() + " moved to the sender's node");
        }
    }

    private static NamedValues receiverPidParams(BenchCluster cluster) {
        return NamedValues.empty().with("pid", cluster.child(1).pid());
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted(Comparator.naturalOrder()).toList();
        return sorted.get(sorted.size() / 2);
    }
}
