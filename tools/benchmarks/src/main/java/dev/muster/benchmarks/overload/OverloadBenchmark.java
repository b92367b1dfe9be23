package dev.muster.benchmarks.overload;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The {@code overload} case. It measures the capacity of a node, offers multiples of it at a fixed arrival rate through
 * callers that retry, and counts the replies that arrive in time. After each load, it measures how long the node takes
 * to serve half its capacity with normal latency again.
 */
public final class OverloadBenchmark {
    private static final List<String> SUBJECTS = List.of("muster", "pekko");
    private static final int SHARDS = 256;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(30);

    private final ResultSheet sheet;
    private final List<Integer> loadPercents;
    private final int timeoutMillis;
    private final int seconds;
    private final int settleSeconds;
    private double maxLatenessMillis;

    private OverloadBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        // Ascending, because a node that has been overloaded stays alert to it for a while.
        loadPercents = options.intValues("loads", new Defaults("50,100,200,1000", "50,1000"), 10_000).stream()
                .sorted()
                .distinct()
                .toList();
        timeoutMillis = options.intValue("timeout", new Defaults("1000", "300"), 30_000);
        seconds = options.intValue("seconds", new Defaults("4", "1"), 600);
        settleSeconds = options.intValue("settle", new Defaults("4", "1"), 600);
    }

    /** Measures each subject with each number of entities in a new JVM. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> subjects = options.choices("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        List<Integer> sizes = options.intValues("entities", new Defaults("1,1000", "100"), 100_000);
        int rounds = options.intValue("rounds", Defaults.always("1"), 1000);
        OverloadBenchmark benchmark = new OverloadBenchmark(options, sheet);
        sheet.setColumnOrder(SUBJECTS);
        BenchCluster.describeMachineAndPekko(sheet);
        benchmark.describeCallers();
        for (int entities : sizes) {
            for (int round = 0; round < rounds; round++) {
                for (String subject : RoundOrder.forRound(subjects, round)) {
                    sheet.reportProgress(cell(entities) + ", round " + (round + 1) + ", " + subject);
                    benchmark.measureInNewJvm(subject, entities);
                }
            }
        }
        sheet.addNote(String.format(
                Locale.ROOT,
                "the load generator was at most %.0f ms behind its schedule",
                benchmark.maxLatenessMillis));
    }

    private void describeCallers() {
        sheet.addNote("callers wait " + timeoutMillis + " ms and retry " + RetryingCallers.RETRIES + " times, after "
                + RetryingCallers.MIN_PAUSE.toMillis() + " to " + RetryingCallers.MAX_PAUSE.toMillis() + " ms");
        sheet.addNote("each load lasts " + OverloadNode.UNMEASURED_TIMEOUTS + " timeouts and then " + seconds
                + " s that are measured; a recovery of \"never\" took longer than " + settleSeconds + " s");
    }

    private void measureInNewJvm(String subject, int entities) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("muster-bench");
        NodeEndpoint endpoint = NodeEndpoint.freeLoopback();
        NamedValues params = new BenchNodeConfig(endpoint, endpoint, SHARDS, BenchNodeConfig.NO_PASSIVATION, directory)
                .toParams()
                .with("subject", subject)
                .with("entities", entities)
                .with("timeout", timeoutMillis);
        try (BenchProcess node = BenchProcess.start(subject, OverloadNode.class, BenchCluster.JVM_FLAGS, params)) {
            node.awaitReady();
            measure(node, subject, cell(entities));
        } finally {
            WorkDirectory.deleteRecursively(directory);
        }
    }

    private void measure(BenchProcess node, String subject, String cell) throws IOException, InterruptedException {
        NamedValues calibration = node.ask("calibrate", NamedValues.empty(), COMMAND_TIMEOUT);
        sheet.add(cell, "capacity, replies/s", subject, calibration.getDouble("capacity"));
        sheet.add(cell, "normal latency ms", subject, calibration.getDouble("latency"));

        Map<Integer, NamedValues> results = new TreeMap<>();
        double peak = calibration.getDouble("capacity");
        for (int percent : loadPercents) {
            NamedValues load = NamedValues.empty()
                    .with("load", percent / 100.0)
                    .with("seconds", seconds)
                    .with("settle", settleSeconds);
            NamedValues result = node.ask("offer", load, COMMAND_TIMEOUT);
            results.put(percent, result);
            peak = Math.max(peak, result.getDouble("useful"));
            maxLatenessMillis = Math.max(maxLatenessMillis, result.getDouble("lateness"));
        }
        for (Map.Entry<Integer, NamedValues> result : results.entrySet()) {
            addResult(subject, cell, result.getKey(), result.getValue(), peak);
        }
    }

    private void addResult(String subject, String cell, int percent, NamedValues result, double peak) {
        String row = cell + ", "
                + BigDecimal.valueOf(percent, 2).stripTrailingZeros().toPlainString() + " x capacity";
        sheet.add(row, "useful replies/s", subject, result.getDouble("useful"));
        sheet.add(row, "% of peak", subject, 100 * result.getDouble("useful") / peak);
        if (percent / 100.0 > OverloadNode.NORMAL_LOAD) {
            sheet.add(row, "recovery s", subject, result.getDouble("recovery"));
        }
    }

    private static String cell(int entities) {
        return entities == 1 ? "1 entity" : entities + " entities";
    }
}
