package dev.muster.benchmarks.lifecycle;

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
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleSupplier;

/**
 * The {@code lifecycle} case. The mode {@code create} writes once to each of many new entities, weighs them, and
 * restarts the node. The mode {@code cycle} writes three times to each new entity, waits until all are passivated, and
 * recovers them. Every measurement has a new JVM and an empty store, and every reply is checked.
 */
public final class LifecycleBenchmark {
    private static final List<String> SUBJECTS = List.of("muster", "pekko");
    private static final List<String> MODES = List.of("create", "cycle");
    private static final int SHARDS = 256;
    private static final int CYCLE_WRITES = 3;
    private static final int MAX_WARM_UP_ENTITIES = 30_000;
    private static final int MAX_READS_AFTER_RESTART = 2000;
    /** Above this number of entities, Pekko's actors need more than the usual heap. */
    private static final int MAX_ENTITIES_IN_USUAL_HEAP = 200_000;

    private static final Duration IDLE_TIMEOUT = Duration.ofMillis(500);
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(30);

    private final ResultSheet sheet;
    private final LifecycleStore store;
    private final Path directory;
    private final String subject;
    private final int entities;

    private LifecycleBenchmark(ResultSheet sheet, LifecycleStore store, Path directory, String subject, int entities) {
        this.sheet = sheet;
        this.store = store;
        this.directory = directory;
        this.subject = subject;
        this.entities = entities;
    }

    /** Measures one store after another. A store that cannot run here is skipped, unless {@code --stores} names it. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> stores = options.choices(
                "stores", new Defaults(String.join(",", LifecycleStore.NAMES), "sqlite"), LifecycleStore.NAMES);
        List<String> subjects = options.choices("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        List<String> modes = options.choices("modes", Defaults.always(String.join(",", MODES)), MODES);
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        sheet.setColumnOrder(SUBJECTS);
        BenchCluster.describeMachineAndPekko(sheet);
        for (String name : stores) {
            List<Integer> sizes = options.intValues(
                    "entities",
                    name.equals("cassandra") ? new Defaults("3000", "300") : new Defaults("100000", "1000"),
                    2_000_000);
            Optional<String> unavailable = LifecycleStore.unavailableReason(name);
            if (unavailable.isPresent() && !options.has("stores")) {
                sheet.addNote("skipped " + name + ": " + unavailable.get());
                continue;
            }
            Path directory = Files.createTempDirectory("muster-bench");
            try (LifecycleStore store = LifecycleStore.start(name, directory)) {
                sheet.addNote(store.description() + "; " + store.inFlight() + " requests in flight");
                for (int entities : sizes) {
                    for (int round = 0; round < rounds; round++) {
                        for (String subject : RoundOrder.forRound(subjects, round)) {
                            new LifecycleBenchmark(sheet, store, directory, subject, entities).measure(modes, round);
                        }
                    }
                }
            } finally {
                WorkDirectory.deleteRecursively(directory);
            }
        }
    }

    private void measure(List<String> modes, int round) throws IOException, InterruptedException {
        for (String mode : modes) {
            sheet.reportProgress(cell(mode) + ", round " + (round + 1) + ", " + subject);
            NamedValues location = store.createEmpty().apply(subject + "_" + mode + "_" + entities + "_" + round);
            if (mode.equals("create")) {
                measureCreationAndRestart(location);
            } else {
                measureCycle(location);
            }
        }
    }

    private void measureCreationAndRestart(NamedValues location) throws IOException, InterruptedException {
        try (BenchProcess node = launch(BenchNodeConfig.NO_PASSIVATION)) {
            start(node, location);
            node.ask("write", ids("warm", warmUpEntities(), 1), COMMAND_TIMEOUT);
            double baselineBytes = readHeapBytes(node);
            measurePass("create", node, "write", ids("e", entities, 1));
            sheet.add(cell("create"), "heap bytes", subject, (readHeapBytes(node) - baselineBytes) / entities);

            long stopNanos = System.nanoTime();
            node.ask("stop", NamedValues.empty(), COMMAND_TIMEOUT);
            sheet.add(cell("restart"), "stop s", subject, secondsSince(stopNanos));
        }
        long launchNanos = System.nanoTime();
        try (BenchProcess node = launch(BenchNodeConfig.NO_PASSIVATION)) {
            start(node, location);
            node.ask("read", ids("warm", 1, 1), COMMAND_TIMEOUT);
            sheet.add(cell("restart"), "first reply s", subject, secondsSince(launchNanos));
            int reads = Math.min(entities, MAX_READS_AFTER_RESTART);
            node.ask("read", ids("e", reads, 1).with("stride", entities / reads), COMMAND_TIMEOUT);
            sheet.add(cell("restart"), reads + " more replies s", subject, secondsSince(launchNanos));
        }
    }

    private void measureCycle(NamedValues location) throws IOException, InterruptedException {
        try (BenchProcess node = launch(IDLE_TIMEOUT)) {
            start(node, location);
            node.ask("write", ids("warm", warmUpEntities(), CYCLE_WRITES), COMMAND_TIMEOUT);
            node.ask("read", ids("warm", warmUpEntities(), CYCLE_WRITES), COMMAND_TIMEOUT);
            measurePass("write 3 times, passivate", node, "write", ids("e", entities, CYCLE_WRITES));
            measurePass("recover, passivate", node, "read", ids("e", entities, CYCLE_WRITES));
        }
    }

    private void measurePass(String phase, BenchProcess node, String command, NamedValues ids)
            throws IOException, InterruptedException {
        DoubleSupplier serverCpuSeconds = store.serverCpuSeconds().orElse(() -> 0);
        double serverBefore = serverCpuSeconds.getAsDouble();
        NamedValues result = node.ask(command, ids, COMMAND_TIMEOUT);
        double serverMicros = (serverCpuSeconds.getAsDouble() - serverBefore) * 1e6 / entities;
        sheet.add(cell(phase), "entities/s", subject, result.getDouble("rate"));
        sheet.add(cell(phase), "CPU us", subject, result.getDouble("cpu"));
        if (store.serverCpuSeconds().isPresent()) {
            sheet.add(cell(phase), "server CPU us", subject, serverMicros);
        }
    }

    private BenchProcess launch(Duration passivateAfter) throws IOException {
        List<String> flags = new ArrayList<>(BenchCluster.JVM_FLAGS);
        if (entities > MAX_ENTITIES_IN_USUAL_HEAP) {
            flags.addAll(List.of("-Xms8g", "-Xmx8g"));
        }
        NodeEndpoint endpoint = NodeEndpoint.freeLoopback();
        NamedValues params = new BenchNodeConfig(endpoint, endpoint, SHARDS, passivateAfter, directory)
                .toParams()
                .with("subject", subject)
                .with("inFlight", store.inFlight());
        return BenchProcess.start(subject, LifecycleNode.class, flags, params);
    }

    private static void start(BenchProcess node, NamedValues location) throws IOException, InterruptedException {
        node.awaitReady();
        node.ask("start", location, COMMAND_TIMEOUT);
    }

    /** Returns the arguments of a pass over entities that each have the given number of events afterward. */
    private static NamedValues ids(String prefix, int count, int events) {
        return NamedValues.empty()
                .with("prefix", prefix)
                .with("entities", count)
                .with("stride", 1)
                .with("writes", events)
                .with("balance", events);
    }

    private int warmUpEntities() {
        return Math.min(MAX_WARM_UP_ENTITIES, entities / 3 + 1);
    }

    private String cell(String phase) {
        return store.name() + " " + entities + ": " + phase;
    }

    private static double readHeapBytes(BenchProcess node) throws IOException, InterruptedException {
        return node.ask("weigh", NamedValues.empty(), COMMAND_TIMEOUT).getDouble("bytes");
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
