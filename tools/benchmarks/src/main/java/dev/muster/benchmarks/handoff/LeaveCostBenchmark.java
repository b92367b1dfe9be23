package dev.muster.benchmarks.handoff;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The {@code leave} case. The oldest of three nodes leaves, and another then asks every entity again. The subjects have
 * the same entities, in two or in 24 types.
 */
public final class LeaveCostBenchmark {
    private static final List<Integer> TYPE_COUNTS = List.of(TrivialTypes.ALL.size(), 2);
    private static final List<String> JVM_FLAGS = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx1g");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

    private LeaveCostBenchmark() {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int rounds = options.intValue("rounds", new BenchOptions.Defaults("5", "1"), 1000);
        int entities = options.intValue("entities", BenchOptions.Defaults.always("720"), 100_000);
        BenchCluster.describeMachine(sheet, JVM_FLAGS);
        sheet.setColumnOrder(
                TYPE_COUNTS.stream().map(LeaveCostBenchmark::labelOf).toList());
        for (int round = 0; round < rounds; round++) {
            sheet.reportProgress("round " + (round + 1) + " of " + rounds);
            for (int types : RoundOrder.forRound(TYPE_COUNTS, round)) {
                NamedValues params = NamedValues.empty().with("types", types).with("entities", entities);
                try (BenchProcess nodes =
                        BenchProcess.startAndAwaitReady(labelOf(types), LeaveCostNodes.class, JVM_FLAGS, params)) {
                    NamedValues cost = nodes.ask("leave", NamedValues.empty(), COMMAND_TIMEOUT);
                    String cell = entities + " entities";
                    sheet.add(cell, "leave CPU s", labelOf(types), cost.getDouble("leave"));
                    sheet.add(cell, "with reactivation CPU s", labelOf(types), cost.getDouble("total"));
                    sheet.add(cell, "seconds", labelOf(types), cost.getDouble("seconds"));
                }
            }
        }
    }

    private static String labelOf(int types) {
        return types + "-types";
    }
}
