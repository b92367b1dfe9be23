package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.faults.nftables.NftablesNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The {@code failover} case. One node of a cluster is killed, paused or partitioned, and its entities are polled from
 * another node until each replies from its new owner. The node is then replaced, and the next fault is injected once
 * the replacement hosts its share of the entities.
 */
public final class FailoverBenchmark {
    private final ResultSheet sheet;
    private final int shards;
    private final int rounds;
    private final List<FailoverFault> faults;

    private FailoverBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        this.shards = options.intValue("shards", new Defaults("256", "32"), 4096);
        this.rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        this.faults = new ArrayList<>(options
                .choices(
                        "modes", new Defaults(String.join(",", FailoverFault.labels()), "kill"), FailoverFault.labels())
                .stream()
                .map(FailoverFault::fromLabel)
                .toList());
    }

    /** Starts one cluster per subject, size and fork, and injects the selected faults into it in sequence. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        FailoverBenchmark benchmark = new FailoverBenchmark(options, sheet);
        BenchCluster.describeMachineAndPekko(sheet);
        sheet.addNote("additional JVM flags: " + String.join(" ", FailoverCluster.JVM_FLAGS));
        sheet.addNote("tuned: stock Pekko with " + String.join(" ", FailoverSubject.TUNED.jvmFlags()));
        sheet.addNote("hosts: Muster with " + String.join(" ", FailoverSubject.HOSTS.jvmFlags()));
        Optional<String> nftablesProblem = NftablesNetwork.unavailable();
        if (nftablesProblem.isPresent()
                && benchmark.faults.removeAll(List.of(FailoverFault.CUT, FailoverFault.VANISH))) {
            sheet.addNote("the modes cut and vanish are skipped because " + nftablesProblem.get());
        }
        List<BuildVariant> variants = BuildVariant.fromOptions(
                options, new Defaults(String.join(",", FailoverSubject.labels()), "muster"), FailoverSubject.labels());
        sheet.setColumnOrder(variants.stream().map(BuildVariant::label).toList());
        int forks = options.intValue("forks", Defaults.always("1"), 100);
        for (int nodes : options.intValues("nodes", new Defaults("3,5", "3"), 9)) {
            for (int fork = 0; fork < forks; fork++) {
                for (BuildVariant variant : RoundOrder.forRound(variants, fork)) {
                    benchmark.measure(variant, nodes);
                }
            }
        }
    }

    private void measure(BuildVariant variant, int nodes) throws IOException, InterruptedException {
        try (FailoverCluster failoverCluster = FailoverCluster.start(variant, nodes, shards)) {
            for (int round = 1; round <= rounds; round++) {
                for (FailoverFault fault : faults) {
                    sheet.reportProgress(nodes + " nodes, " + variant.label() + ", " + fault.label() + " " + round);
                    String cell = nodes + " nodes " + fault.label();
                    failoverCluster.replaceFailedNode();
                    failoverCluster
                            .measureFailover(fault)
                            .forEach((phase, seconds) -> recordPhase(cell, phase, variant, seconds));
                }
            }
        }
    }

    private void recordPhase(String cell, String phase, BuildVariant variant, double[] seconds) {
        sheet.add(cell, phase + " p50 s", variant.label(), Percentile.of(seconds, 0.5));
        sheet.add(cell, phase + " p99 s", variant.label(), Percentile.of(seconds, 0.99));
    }
}
