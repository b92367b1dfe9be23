package dev.muster.benchmarks.local;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.KeyDistribution;
import dev.muster.benchmarks.load.LoadNode;
import dev.muster.benchmarks.load.LoadSpec;
import dev.muster.benchmarks.load.RoundResult;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The {@code local} case. Threads outside the actor system send messages to entities in the same JVM, which is a
 * single-node cluster. Each subject has its own JVM; all JVMs stay up, and their rounds alternate.
 */
public final class LocalMessagingBenchmark {
    private static final int SHARDS = 256;
    private static final int TELL_WINDOW = 4096;
    private static final int ASK_WINDOW = 1024;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    private final BenchOptions options;
    private final ResultSheet sheet;
    private final int rounds;
    private final int warmUps;

    private LocalMessagingBenchmark(BenchOptions options, ResultSheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.rounds = options.intValue("rounds", new Defaults("8", "1"), 1000);
        this.warmUps = options.intValue("warm-ups", new Defaults("3", "1"), 1000);
    }

    /** Measures every load configuration in each fork. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        LocalMessagingBenchmark benchmark = new LocalMessagingBenchmark(options, sheet);
        BenchCluster.describeMachineAndPekko(sheet);
        sheet.addNote("window per sender: " + TELL_WINDOW + " tells, " + ASK_WINDOW
                + " asks; row labels: mode, entities, key distribution, senders");
        int forks = Math.min(benchmark.rounds, options.intValue("forks", new Defaults("2", "1"), 100));
        for (int fork = 0; fork < forks; fork++) {
            benchmark.runFork(fork, benchmark.rounds * (fork + 1) / forks - benchmark.rounds * fork / forks);
        }
    }

    private void runFork(int fork, int measuredRounds) throws IOException, InterruptedException {
        List<BenchCluster> clusters = new ArrayList<>();
        try {
            List<BuildVariant> variants = BuildVariant.fromOptions(
                    options,
                    new Defaults(String.join(",", SubjectKind.allLabels()), "muster,classic"),
                    SubjectKind.allLabels());
            List<String> labels = variants.stream().map(BuildVariant::label).toList();
            sheet.setColumnOrder(labels);
            sheet.reportProgress("fork " + (fork + 1) + ": starting " + labels);
            for (BuildVariant variant : variants) {
                clusters.add(BenchCluster.create(new BenchCluster.ClusterSpec(
                                LoadNode.class, variant, 1, SHARDS, BenchNodeConfig.NO_PASSIVATION))
                        .startNodes(1));
            }
            Set<LoadSpec.Mode> warmedUpModes = EnumSet.noneOf(LoadSpec.Mode.class);
            for (LoadSpec load : loadSpecs()) {
                sheet.reportProgress("fork " + (fork + 1) + ": " + cellLabel(load));
                for (BenchCluster cluster : clusters) {
                    cluster.child(0).ask("prepare", load.toParams(), COMMAND_TIMEOUT);
                }
                warmUp(clusters, load, warmedUpModes.add(load.mode()) ? warmUps : 1);
                for (int round = 0; round < measuredRounds; round++) {
                    for (BenchCluster cluster : RoundOrder.forRound(clusters, fork + round)) {
                        measureRound(cluster, load);
                    }
                }
            }
        } finally {
            for (BenchCluster cluster : clusters) {
                cluster.close();
            }
        }
    }

    /**
     * Returns the loads in the order of {@code --entities}, which should be ascending because entities are never
     * passivated.
     */
    private List<LoadSpec> loadSpecs() {
        List<LoadSpec> loads = new ArrayList<>();
        Duration duration = Duration.ofSeconds(options.intValue("seconds", new Defaults("2", "1"), 600));
        for (int entities : options.intValues("entities", new Defaults("200,20000,200000", "200"), 5_000_000)) {
            for (String keys :
                    options.choices("keys", new Defaults("uniform,zipf", "uniform"), KeyDistribution.NAMES)) {
                for (int senders : options.intValues("senders", new Defaults("1,2,4", "2"), 16)) {
                    for (String name : options.choices("modes", Defaults.always("tell,ask"), LoadSpec.Mode.NAMES)) {
                        LoadSpec.Mode mode = LoadSpec.Mode.fromName(name);
                        int window = mode == LoadSpec.Mode.TELL ? TELL_WINDOW : ASK_WINDOW;
                        loads.add(new LoadSpec(
                                mode, entities, KeyDistribution.fromName(keys), senders, window, duration));
                    }
                }
            }
        }
        return loads;
    }

    /**
     * Runs unrecorded rounds, because the first tells and asks of a fork execute code that the JIT has not compiled
     * yet.
     */
    private static void warmUp(List<BenchCluster> clusters, LoadSpec load, int roundCount)
            throws IOException, InterruptedException {
        for (int time = 0; time < roundCount; time++) {
            for (BenchCluster cluster : clusters) {
                RoundResult.measure(cluster, load);
            }
        }
    }

    private void measureRound(BenchCluster cluster, LoadSpec load) throws IOException, InterruptedException {
        RoundResult round = RoundResult.measure(cluster, load);
        sheet.add(cellLabel(load), "thousand/s", cluster.label(), round.rate() / 1e3);
        sheet.add(cellLabel(load), "CPU ns", cluster.label(), round.cpuNanos());
    }

    private static String cellLabel(LoadSpec load) {
        NamedValues params = load.toParams();
        return params.getString("mode") + " " + load.entities() + " " + params.getString("keys") + " " + load.senders();
    }
}
