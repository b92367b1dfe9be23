package dev.muster.benchmarks.workingset;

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
 * The {@code working-set} case. One node with default settings writes documents that need ten times its heap, reads and
 * edits them at random, and reads them all. It then repeats the last two steps beside as many idle sessions as it accepts.
 */
public final class WorkingSetBenchmark {
    private static final List<String> JVM_FLAGS = List.of("-Xmx600m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError");
    private static final Duration COMMAND_TIMEOUT = Duration.ofHours(2);

    private WorkingSetBenchmark() {}

    /** Runs the steps, and fails after one in which a request failed, a reply was wrong or the node lost its lease. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        NamedValues parameters = NamedValues.empty()
                .with("megabytes", options.intValue("megabytes", new Defaults("6000", "400"), 1_000_000))
                .with("callers", options.intValue("senders", Defaults.always("64"), 256));
        NamedValues duration =
                NamedValues.empty().with("seconds", options.intValue("seconds", new Defaults("600", "3"), 3600));
        BenchCluster.describeMachine(sheet, JVM_FLAGS);
        try (WorkDirectory data = WorkDirectory.createTemporary("muster-bench");
                BenchProcess node = BenchProcess.startAndAwaitReady(
                        "muster", WorkingSetNode.class, JVM_FLAGS, parameters.with("data", data.path()))) {
            for (String step : List.of("fill", "mix", "audit")) {
                sheet.reportProgress(step);
                report(step, node.ask(step, duration, COMMAND_TIMEOUT), sheet);
            }
            sheet.reportProgress("sessions");
            NamedValues sessions = node.ask("sessions", duration, COMMAND_TIMEOUT);
            sheet.add("sessions", "entities", "muster", sessions.getInt("entities"));
            sheet.add("sessions", "% of the heap", "muster", sessions.getDouble("heap"));
            for (String step : List.of("mix", "audit")) {
                String name = step + " beside sessions";
                sheet.reportProgress(name);
                report(name, node.ask(step, duration, COMMAND_TIMEOUT), sheet);
            }
        }
    }

    private static void report(String step, NamedValues result, ResultSheet sheet) {
        sheet.add(step, "entities", "muster", result.getInt("entities"));
        sheet.add(step, "replies/s", "muster", result.getDouble("rate"));
        sheet.add(step, "% of the time in GC pauses", "muster", result.getDouble("gc"));
        if (result.getInt("failures") > 0 || result.getInt("wrong") > 0 || result.getInt("leaseless") > 0) {
            throw new IllegalStateException(
                    "[%s] had %d failed requests, %d wrong replies, and %d samples without a lease"
                            .formatted(
                                    step,
                                    result.getInt("failures"),
                                    result.getInt("wrong"),
                                    result.getInt("leaseless")));
        }
    }
}
