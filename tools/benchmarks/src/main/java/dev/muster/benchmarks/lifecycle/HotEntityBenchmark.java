package dev.muster.benchmarks.lifecycle;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code hot-entity} case. Writes to one event-sourced entity with and without group commit, and compares that with
 * the same load spread over many entities and with Pekko on its own plugins. Each subject has its own JVM, with default
 * settings, and its own database or keyspace on a shared server.
 */
public final class HotEntityBenchmark {
    private static final List<String> SUBJECTS = List.of("grouped", "ungrouped", "spread", "pekko");
    private static final List<String> MODES = List.of("ask", "once");
    private static final List<String> STORES = List.of("postgresql", "cassandra");
    private static final int SHARDS = 256;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(10);

    private final ResultSheet sheet;
    private final List<BuildVariant> subjects;
    private final List<String> modes;
    private final int warmUps;
    private final int rounds;
    private final int seconds;

    private HotEntityBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        this.subjects = BuildVariant.fromOptions(options, Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        this.modes = options.choices("modes", Defaults.always(String.join(",", MODES)), MODES);
        this.warmUps = options.intValue("warm-ups", new Defaults("5", "1"), 1000);
        this.rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        this.seconds = options.intValue("seconds", new Defaults("3", "1"), 300);
    }

    /** Measures one store after another. A store that cannot run here is skipped, unless {@code --stores} names it. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        HotEntityBenchmark benchmark = new HotEntityBenchmark(options, sheet);
        sheet.setColumnOrder(SUBJECTS);
        BenchCluster.describeMachine(sheet, List.of());
        sheet.addNote(HotEntityNode.IN_FLIGHT + " writes in flight; pekko uses its own JDBC or Cassandra plugin");
        for (String name : options.choices("stores", new Defaults(String.join(",", STORES), "postgresql"), STORES)) {
            Optional<String> unavailable = LifecycleStore.unavailableReason(name);
            if (unavailable.isPresent() && !options.has("stores")) {
                sheet.addNote("skipped " + name + ": " + unavailable.get());
                continue;
            }
            Path directory = Files.createTempDirectory("muster-bench");
            try (LifecycleStore store = LifecycleStore.start(name, directory)) {
                sheet.addNote(store.description());
                benchmark.measure(store, directory);
            } finally {
                WorkDirectory.deleteRecursively(directory);
            }
        }
    }

    private void measure(LifecycleStore store, Path directory) throws IOException, InterruptedException {
        Map<String, BenchProcess> nodes = new LinkedHashMap<>();
        try {
            for (BuildVariant variant : subjects) {
                String subject = variant.label();
                sheet.reportProgress(store.name() + ", starting " + subject);
                NodeEndpoint endpoint = NodeEndpoint.freeLoopback();
                NamedValues params = new BenchNodeConfig(
                                endpoint, endpoint, SHARDS, BenchNodeConfig.NO_PASSIVATION, directory)
                        .toParams()
                        .with("subject", variant.subject());
                BenchProcess node = variant.start(HotEntityNode.class, List.of(), params);
                nodes.put(subject, node);
                node.awaitReady();
                node.ask("start", store.createEmpty().apply(subject), COMMAND_TIMEOUT);
            }
            for (int round = 0; round < warmUps + rounds; round++) {
                sheet.reportProgress(
                        store.name() + (round < warmUps ? ", warming up" : ", round " + (round - warmUps + 1)));
                measureRound(store.name(), nodes, round);
            }
        } finally {
            nodes.values().forEach(BenchProcess::close);
        }
    }

    private void measureRound(String store, Map<String, BenchProcess> nodes, int round)
            throws IOException, InterruptedException {
        for (String mode : modes) {
            NamedValues request = NamedValues.empty().with("mode", mode).with("seconds", seconds);
            for (Map.Entry<String, BenchProcess> node : RoundOrder.forRound(List.copyOf(nodes.entrySet()), round)) {
                String subject = node.getKey();
                // Pekko has no idempotency keys.
                if (subject.equals("pekko") && mode.equals("once")) {
                    continue;
                }
                NamedValues result = node.getValue().ask("write", request, COMMAND_TIMEOUT);
                if (round >= warmUps) {
                    String cell = store + ": " + mode;
                    sheet.add(cell, "writes/s", subject, result.getDouble("rate"));
                    sheet.add(cell, "p99 ms", subject, result.getDouble("p99"));
                    sheet.add(cell, "CPU us", subject, result.getDouble("cpu"));
                }
            }
        }
    }
}
