package dev.muster.benchmarks.reminders;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The {@code reminders} case. Creates entities on SQLite that each store an event and a distant reminder, beside
 * entities that store only the event. With those reminders pending, it sets and fires further ones, kills the node,
 * and measures how long a new node takes to fire the reminders that have become due in all shards.
 */
public final class ReminderBenchmark {
    private static final List<String> SUBJECTS = List.of("reminder", "plain");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(15);
    private static final Duration DISTANT = Duration.ofDays(1);
    /** With fewer entities, the memory that the node releases after its start hides theirs. */
    private static final int MIN_WEIGHED = 20_000;
    /** Enough reminders to have one in practically every shard. */
    private static final int DUE_AT_RESTART = 2000;
    /** Long enough that the node is killed before the first of them fires. */
    private static final Duration RESTART_DELAY = Duration.ofSeconds(4);

    private final ResultSheet sheet;
    private final BuildVariant variant;
    private final int entities;
    private final String cell;
    /** The number of entities that warm up, that are weighed, and that fire. The first two fit the default capacity. */
    private final int sample;

    private ReminderBenchmark(ResultSheet sheet, BuildVariant variant, int entities, int sample) {
        this.variant = variant;
        this.sheet = sheet;
        this.entities = entities;
        this.cell = entities + " entities";
        this.sample = sample;
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<BuildVariant> subjects = BuildVariant.fromOptions(options, Defaults.always("reminder,plain"), SUBJECTS);
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        int sample = options.intValue("events", new Defaults("20000", "1000"), 50_000);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(SUBJECTS);
        for (int entities : options.intValues("entities", new Defaults("100000,1000000", "5000"), 1_000_000)) {
            for (int round = 0; round < rounds; round++) {
                sheet.reportProgress(entities + " entities, round " + round);
                for (BuildVariant subject : RoundOrder.forRound(subjects, round)) {
                    new ReminderBenchmark(sheet, subject, entities, sample).measure();
                }
            }
        }
    }

    private void measure() throws IOException, InterruptedException {
        try (WorkDirectory directory = WorkDirectory.createTemporary("muster-bench")) {
            NamedValues store = BenchStore.sqlite(directory.path());
            double emptyBytes;
            try (BenchProcess node = startNode(store)) {
                emptyBytes = heapBytes(node);
                measureCreation(node);
                if (variant.subject().equals("plain")) {
                    return;
                }
                measureFiring(node);
                send(node, "arm", "due", DUE_AT_RESTART, RESTART_DELAY);
                node.kill();
            }
            measureRestart(store, emptyBytes);
        }
    }

    private void measureCreation(BenchProcess node) throws IOException, InterruptedException {
        String subject = variant.label();
        String command = variant.subject().equals("plain") ? "touch" : "arm";
        send(node, command, "warm", sample, DISTANT);
        double bytesBefore = heapBytes(node);
        send(node, command, "weighed", sample, DISTANT);
        if (sample >= MIN_WEIGHED) {
            sheet.add(cell, "bytes per active entity", subject, (heapBytes(node) - bytesBefore) / sample);
        }
        double cpuBefore = cpuNanos(node);
        long startNanos = System.nanoTime();
        send(node, command, "e", entities, DISTANT);
        sheet.add(cell, "new entities/s", subject, entities / secondsSince(startNanos));
        sheet.add(cell, "CPU us per new entity", subject, (cpuNanos(node) - cpuBefore) / 1e3 / entities);
    }

    private void measureFiring(BenchProcess node) throws IOException, InterruptedException {
        double cpuBefore = cpuNanos(node);
        send(node, "arm", "soon", sample, Duration.ofSeconds(1));
        awaitRings(node, sample);
        sheet.add(cell, "CPU us to create, set and fire", variant.label(), (cpuNanos(node) - cpuBefore) / 1e3 / sample);
    }

    private void measureRestart(NamedValues store, double emptyBytes) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        try (BenchProcess node = startNode(store)) {
            awaitRings(node, DUE_AT_RESTART);
            sheet.add(cell, "restart s", variant.label(), secondsSince(startNanos));
            sheet.add(cell, "restart CPU s", variant.label(), cpuNanos(node) / 1e9);
            sheet.add(
                    cell, "MB added to the heap after restart", variant.label(), (heapBytes(node) - emptyBytes) / 1e6);
        }
    }

    private BenchProcess startNode(NamedValues store) throws IOException, InterruptedException {
        BenchProcess node = variant.start(ReminderNode.class, BenchCluster.JVM_FLAGS, store);
        node.awaitReady();
        return node;
    }

    private static void send(BenchProcess node, String command, String prefix, int count, Duration delay)
            throws IOException, InterruptedException {
        node.ask(
                command,
                NamedValues.empty().with("prefix", prefix).with("count", count).with("delay", delay.toMillis()),
                COMMAND_TIMEOUT);
    }

    private static void awaitRings(BenchProcess node, int count) throws IOException, InterruptedException {
        node.ask("await", NamedValues.empty().with("count", count), COMMAND_TIMEOUT);
    }

    private static double cpuNanos(BenchProcess node) throws IOException, InterruptedException {
        return node.ask("cpu", NamedValues.empty(), COMMAND_TIMEOUT).getDouble("nanos");
    }

    private static double heapBytes(BenchProcess node) throws IOException, InterruptedException {
        return node.ask("weigh", NamedValues.empty(), COMMAND_TIMEOUT).getDouble("bytes");
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
