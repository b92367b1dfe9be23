package dev.muster.benchmarks.delivery;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The {@code delivery} case. Transfers money between entities in three ways: with two plain requests, with two requests
 * that have idempotency keys, and with one request whose write includes an outbox message. All three alternate in one
 * JVM with one journal.
 */
public final class DeliveryBenchmark {
    private static final List<String> TRANSFER_METHODS = List.of("requests", "once", "sends");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);

    private DeliveryBenchmark() {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int rounds = options.intValue("rounds", new Defaults("8", "2"), 1000);
        int warmUps = options.intValue("warm-ups", new Defaults("3", "1"), 1000);
        int count = options.intValue("events", new Defaults("40000", "4000"), 10_000_000);
        List<String> methods = options.choices("subjects", Defaults.always("requests,once,sends"), TRANSFER_METHODS);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(methods);
        for (int entities : options.intValues("entities", Defaults.always("1000"), 1_000_000)) {
            try (WorkDirectory directory = WorkDirectory.createTemporary("muster-bench");
                    BenchProcess node = BenchProcess.startAndAwaitReady(
                            "delivery",
                            DeliveryNode.class,
                            BenchCluster.JVM_FLAGS,
                            NamedValues.empty().with("data", directory.path()))) {
                for (int round = -warmUps; round < rounds; round++) {
                    String cell = entities + " entities";
                    sheet.reportProgress(cell + ", round " + round);
                    for (String method : RoundOrder.forRound(methods, round + warmUps)) {
                        NamedValues request = NamedValues.empty()
                                .with("way", method)
                                .with("entities", entities)
                                .with("count", count)
                                .with("round", round + warmUps);
                        NamedValues result = node.ask("move", request, COMMAND_TIMEOUT);
                        if (round >= 0) {
                            sheet.add(cell, "thousand transfers/s", method, result.getDouble("rate") / 1e3);
                            sheet.add(cell, "CPU us", method, result.getDouble("cpu"));
                        }
                    }
                }
            }
        }
    }
}
