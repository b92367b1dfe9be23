package dev.muster.benchmarks.limits;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The {@code rate-limit} case. One node on SQLite keeps a constant number of workflows waiting for one limit: each call
 * starts another workflow. The cost of a call is therefore that of a whole workflow, from its start to its end.
 */
public final class RateLimitBenchmark {
    private static final Duration COMMAND_TIMEOUT = Duration.ofHours(1);

    private RateLimitBenchmark() {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<Integer> queueLengths = options.intValues("entities", new Defaults("1000,3000,10000", "200"), 100_000);
        int rate = options.intValue("rate", Defaults.always("100"), 100_000);
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        int seconds = options.intValue("seconds", new Defaults("10", "2"), 300);
        int warmUps = options.intValue("warm-ups", new Defaults("6", "1"), 1000);
        BenchCluster.describeMachine(sheet, List.of());
        sheet.addNote("The limit is %d calls a second, and waiting workflows are passivated".formatted(rate));
        NamedValues round = NamedValues.empty().with("seconds", seconds);
        try (WorkDirectory data = WorkDirectory.createTemporary("muster-bench");
                BenchProcess node = BenchProcess.startAndAwaitReady(
                        "muster",
                        RateLimitNode.class,
                        List.of(),
                        NamedValues.empty().with("rate", rate).with("data", data.path()))) {
            for (int length : queueLengths.stream().sorted().toList()) {
                sheet.reportProgress("filling a queue of " + length);
                node.ask("fill", NamedValues.empty().with("workflows", length), COMMAND_TIMEOUT);
                for (; warmUps > 0; warmUps--) {
                    node.ask("measure", round, COMMAND_TIMEOUT);
                }
                for (int index = 0; index < rounds; index++) {
                    NamedValues result = node.ask("measure", round, COMMAND_TIMEOUT);
                    String cell = length + " waiting";
                    sheet.add(cell, "% of the limit", "muster", result.getDouble("share"));
                    sheet.add(cell, "most in a second", "muster", result.getDouble("peak"));
                    sheet.add(cell, "CPU us/call", "muster", result.getDouble("cpu"));
                    sheet.add(cell, "writes/call", "muster", result.getDouble("writes"));
                }
            }
        }
    }
}
