package dev.muster.benchmarks.lifecycle;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The {@code keys} case. Compares a durable entity that remembers many idempotency keys with one that has a hundred. */
public final class KeyRetentionBenchmark {
    private static final List<String> SUBJECTS = List.of("many", "hundred");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(20);

    private KeyRetentionBenchmark() {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int keys = options.intValue("keys", new Defaults("360000", "2000"), 900_000);
        int warmUps = options.intValue("warm-ups", new Defaults("4", "0"), 100);
        int rounds = options.intValue("rounds", new Defaults("5", "1"), 100);
        sheet.setColumnOrder(SUBJECTS);
        BenchCluster.describeMachine(sheet, List.of());
        sheet.addNote("many has " + keys + " keys or more; one request is in flight");
        List<String> stores = options.choices(
                "stores", new Defaults(String.join(",", LifecycleStore.NAMES), "sqlite"), LifecycleStore.NAMES);
        for (String name : stores) {
            if (LifecycleStore.unavailableReason(name).isPresent() && !options.has("stores")) {
                sheet.addNote("skipped " + name + ": "
                        + LifecycleStore.unavailableReason(name).get());
                continue;
            }
            Path directory = Files.createTempDirectory("muster-bench");
            try (LifecycleStore store = LifecycleStore.start(name, directory);
                    BenchProcess node =
                            BenchProcess.start(name, KeyRetentionNode.class, List.of(), NamedValues.empty())) {
                sheet.addNote(store.description());
                sheet.reportProgress(name + ", storing the keys");
                node.awaitReady();
                node.ask("start", store.createEmpty().apply("keys").with("keys", keys), COMMAND_TIMEOUT);
                for (int round = -warmUps; round < rounds; round++) {
                    sheet.reportProgress(name + (round < 0 ? ", warming up" : ", round " + (round + 1)));
                    measureRound(node, name, round, sheet);
                }
            } finally {
                WorkDirectory.deleteRecursively(directory);
            }
        }
    }

    private static void measureRound(BenchProcess node, String store, int round, ResultSheet sheet)
            throws IOException, InterruptedException {
        for (String subject : RoundOrder.forRound(SUBJECTS, Math.abs(round))) {
            NamedValues result = node.ask("measure", NamedValues.empty().with("subject", subject), COMMAND_TIMEOUT);
            if (round >= 0) {
                sheet.add(store, "keyed requests/s", subject, result.getDouble("rate"));
                sheet.add(store, "activation ms", subject, result.getDouble("activation"));
                sheet.add(store, "first keyed request ms", subject, result.getDouble("first"));
            }
        }
    }
}
