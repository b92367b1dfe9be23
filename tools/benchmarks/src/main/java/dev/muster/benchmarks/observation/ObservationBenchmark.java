package dev.muster.benchmarks.observation;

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
 * The {@code observation} case. Runs the same asks without instrumentation, with metrics and tracing enabled, and
 * inside an unsampled and a sampled trace. The subjects alternate in one-second rounds in one JVM.
 */
public final class ObservationBenchmark {
    private static final List<String> MODES = List.of("local", "remote", "stored");
    private static final List<String> SUBJECTS = List.of("off", "on", "unsampled", "sampled");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);

    private ObservationBenchmark() {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int rounds = options.intValue("rounds", new Defaults("16", "1"), 1000);
        int warmUps = options.intValue("warm-ups", new Defaults("6", "1"), 1000);
        List<String> subjects = options.choices("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(subjects);
        for (String mode : options.choices("modes", Defaults.always(String.join(",", MODES)), MODES)) {
            try (WorkDirectory directory = WorkDirectory.createTemporary("muster-bench");
                    BenchProcess nodes = BenchProcess.startAndAwaitReady(
                            "observation",
                            ObservedNodes.class,
                            BenchCluster.JVM_FLAGS,
                            NamedValues.empty().with("data", directory.path()).with("mode", mode))) {
                for (int round = -warmUps; round < rounds; round++) {
                    sheet.reportProgress(mode + ", round " + round);
                    for (String subject : RoundOrder.forRound(subjects, round + warmUps)) {
                        NamedValues result =
                                nodes.ask("ask", NamedValues.empty().with("subject", subject), COMMAND_TIMEOUT);
                        if (round >= 0) {
                            sheet.add(mode, "thousand asks/s", subject, result.getDouble("rate") / 1e3);
                            sheet.add(mode, "CPU us", subject, result.getDouble("cpu"));
                        }
                    }
                }
            }
        }
    }
}
