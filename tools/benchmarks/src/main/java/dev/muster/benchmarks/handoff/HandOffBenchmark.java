package dev.muster.benchmarks.handoff;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code handoff} case. One node leaves gracefully or joins while another sends numbered one-way messages to all
 * entities, which moves about 64 of 128 shards. The arrival logs of all nodes are then merged and checked for lost,
 * duplicated and reordered messages.
 */
public final class HandOffBenchmark {
    private static final int SHARDS = 128;
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(150);
    private static final Duration STEADY_LOAD_TIME = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    /**
     * The number of polls without a change. Together they exceed two rebalance intervals of the coordinator, which are
     * two seconds each here.
     */
    private static final int STABLE_POLLS = 12;

    private static final int MAX_POLLS = 240;

    private final ResultSheet sheet;
    private final int entities;
    private final int senders;
    private final int rate;

    private HandOffBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        this.entities = options.intValue("entities", new Defaults("640", "640"), 100_000);
        this.senders = options.intValue("senders", Defaults.always("2"), 16);
        this.rate = options.intValue("rate", Defaults.always("10000"), 100_000);
    }

    /** Measures the selected membership changes, with a new cluster for each round. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        HandOffBenchmark benchmark = new HandOffBenchmark(options, sheet);
        BenchCluster.describeMachineAndPekko(sheet);
        List<String> changes = options.choices("modes", new Defaults("leave,join", "leave"), List.of("leave", "join"));
        List<BuildVariant> variants = BuildVariant.fromOptions(
                options,
                new Defaults(String.join(",", SubjectKind.clusteredLabels()), "muster"),
                SubjectKind.clusteredLabels());
        sheet.setColumnOrder(variants.stream().map(BuildVariant::label).toList());
        int rounds = options.intValue("rounds", new Defaults("8", "1"), 1000);
        for (int round = 0; round < rounds; round++) {
            sheet.reportProgress("round " + (round + 1) + " of " + rounds);
            for (BuildVariant variant : RoundOrder.forRound(variants, round)) {
                if (changes.contains("leave")) {
                    benchmark.measureLeave(variant);
                }
                if (changes.contains("join")) {
                    benchmark.measureJoin(variant);
                }
            }
        }
    }

    /**
     * The oldest node, which runs the coordinator, is the one that stays. A new coordinator would wait for two nodes
     * again before allocating any shard.
     */
    private void measureLeave(BuildVariant variant) throws IOException, InterruptedException {
        try (BenchCluster cluster = BenchCluster.create(new BenchCluster.ClusterSpec(
                        HandOffNode.class, variant, 1, SHARDS, BenchNodeConfig.NO_PASSIVATION))
                .startNodes(1)
                .startNodes(1)) {
            BenchProcess stayingNode = cluster.child(0);
            BenchProcess leavingNode = cluster.child(1);
            startSending(stayingNode);
            NamedValues stayingPid = NamedValues.empty().with("pid", stayingNode.pid());
            int moving =
                    stayingNode.ask("count-not-in", stayingPid, COMMAND_TIMEOUT).getInt("others");
            Thread.sleep(STEADY_LOAD_TIME.toMillis());
            double seconds = leavingNode
                    .ask("leave", NamedValues.empty(), COMMAND_TIMEOUT)
                    .getDouble("seconds");
            auditAndRecord("leave", cluster, moving, seconds);
        }
    }

    private void measureJoin(BuildVariant variant) throws IOException, InterruptedException {
        try (BenchCluster cluster = BenchCluster.create(new BenchCluster.ClusterSpec(
                        HandOffNode.class, variant, 1, SHARDS, BenchNodeConfig.NO_PASSIVATION))
                .startNodes(1)) {
            startSending(cluster.child(0));
            Thread.sleep(STEADY_LOAD_TIME.toMillis());
            cluster.startNodes(1);
            long startNanos = System.nanoTime();
            int movedEntities = awaitStableCount(cluster.child(1), "entities", STABLE_POLLS);
            double seconds = (System.nanoTime() - startNanos) / 1e9 - STABLE_POLLS * POLL_INTERVAL.toMillis() / 1e3;
            auditAndRecord("join", cluster, movedEntities, seconds);
        }
    }

    private void startSending(BenchProcess sender) throws IOException, InterruptedException {
        sender.ask("prepare", NamedValues.empty().with("entities", entities), COMMAND_TIMEOUT);
        sender.ask("send", NamedValues.empty().with("senders", senders).with("rate", rate), COMMAND_TIMEOUT);
    }

    /**
     * Polls the named count until it is nonzero and unchanged for {@code requiredPolls} polls, or the poll limit is
     * reached, and returns its last value.
     */
    private static int awaitStableCount(BenchProcess child, String countName, int requiredPolls)
            throws IOException, InterruptedException {
        int last = 0;
        int stablePolls = 0;
        for (int poll = 0; poll < MAX_POLLS && (stablePolls < requiredPolls || last == 0); poll++) {
            Thread.sleep(POLL_INTERVAL.toMillis());
            int current =
                    child.ask("arrived", NamedValues.empty(), COMMAND_TIMEOUT).getInt(countName);
            stablePolls = current == last ? stablePolls + 1 : 0;
            last = current;
        }
        return last;
    }

    private void auditAndRecord(String change, BenchCluster cluster, int movedEntities, double seconds)
            throws IOException, InterruptedException {
        Thread.sleep(STEADY_LOAD_TIME.toMillis());
        int rejected = cluster.child(0)
                .ask("stop", NamedValues.empty(), COMMAND_TIMEOUT)
                .getInt("refused");
        List<Arrival> arrivals = new ArrayList<>();
        for (BenchProcess child : cluster.children()) {
            awaitStableCount(child, "messages", 4);
        }
        for (BenchProcess child : cluster.children()) {
            arrivals.addAll(ArrivalLog.read(HandOffNode.arrivalLogFile(cluster.directory(), child.pid())));
        }
        long[][] sent =
                NumberedSenders.readSentCounts(HandOffNode.sentCountsFile(cluster.directory()), senders, entities);
        DeliveryAudit audit = DeliveryAudit.of(sent, arrivals);
        String cell = change + " " + entities + " entities " + rate + "/s";
        audit.counts().forEach((figure, count) -> sheet.add(cell, figure, cluster.label(), count));
        sheet.add(cell, "rejected", cluster.label(), rejected);
        sheet.add(cell, "stall p99 ms", cluster.label(), audit.stallP99Millis());
        sheet.add(cell, "stall max ms", cluster.label(), audit.stallMaxMillis());
        sheet.add(cell, "entities moved", cluster.label(), movedEntities);
        sheet.add(cell, "seconds", cluster.label(), seconds);
    }
}
