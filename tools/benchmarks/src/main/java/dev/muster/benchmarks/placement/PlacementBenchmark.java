package dev.muster.benchmarks.placement;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code placement} case. Each request goes to a gateway, which asks two of its sensors and replies with the sum.
 * The subjects differ only in whether the two types have a placement key, and alternate in one cluster of three JVMs.
 */
public final class PlacementBenchmark {
    private static final List<String> SUBJECTS = List.of(SiteNode.KEYED, "no-key");
    private static final int NODES = 3;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

    private PlacementBenchmark() {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int rounds = options.intValue("rounds", new Defaults("10", "1"), 1000);
        int warmUps = options.intValue("warm-ups", new Defaults("25", "1"), 1000);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(SUBJECTS);
        List<BenchProcess> nodes = new ArrayList<>();
        try {
            String seed = "";
            for (int index = 0; index < NODES; index++) {
                nodes.add(BenchProcess.startAndAwaitReady(
                        "site-" + index,
                        SiteNode.class,
                        BenchCluster.JVM_FLAGS,
                        NamedValues.empty().with("index", index).with("seed", seed.isEmpty() ? "none" : seed)));
                seed = nodes.get(0)
                        .ask("address", NamedValues.empty(), COMMAND_TIMEOUT)
                        .getString("address");
            }
            for (int round = -warmUps; round < rounds; round++) {
                sheet.reportProgress("round " + round);
                for (String subject : RoundOrder.forRound(SUBJECTS, round + warmUps)) {
                    for (BenchProcess node : nodes) {
                        node.ask("start", NamedValues.empty().with("subject", subject), COMMAND_TIMEOUT);
                    }
                    double rate = 0;
                    for (BenchProcess node : nodes) {
                        rate += node.ask("finish", NamedValues.empty(), COMMAND_TIMEOUT)
                                .getDouble("rate");
                    }
                    if (round >= 0) {
                        sheet.add("two related asks", "thousand requests/s", subject, rate / 1e3);
                    }
                }
            }
        } finally {
            nodes.forEach(BenchProcess::close);
        }
    }
}
