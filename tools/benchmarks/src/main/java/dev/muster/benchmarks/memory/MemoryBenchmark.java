package dev.muster.benchmarks.memory;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The {@code memory} case. Measures the heap growth per entity, after full collections, once many entities have each
 * replied to one request. It then measures the growth that remains per id after all entities have been passivated.
 */
public final class MemoryBenchmark {
    private static final int SHARDS = 256;
    /**
     * The number of entities, with different ids, that are activated first to load all classes and allocate every
     * shard.
     */
    private static final int WARM_UP_ENTITIES = 1000;

    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(4);

    private final ResultSheet sheet;
    private final int entities;

    private MemoryBenchmark(ResultSheet sheet, int entities) {
        this.sheet = sheet;
        this.entities = entities;
    }

    /** Takes both measurements, with new JVMs for each round. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        MemoryBenchmark benchmark =
                new MemoryBenchmark(sheet, options.intValue("entities", new Defaults("200000", "20000"), 1_000_000));
        List<String> labels = options.choices(
                "subjects", new Defaults(String.join(",", SubjectKind.allLabels()), "muster"), SubjectKind.allLabels());
        sheet.setColumnOrder(labels);
        BenchCluster.describeMachineAndPekko(sheet);
        int rounds = options.intValue("rounds", new Defaults("8", "1"), 1000);
        for (int round = 0; round < rounds; round++) {
            sheet.reportProgress("round " + (round + 1) + " of " + rounds);
            for (String label : RoundOrder.forRound(labels, round)) {
                SubjectKind kind = SubjectKind.fromLabel(label);
                benchmark.measureIdleEntities(kind);
                if (kind != SubjectKind.BARE) {
                    benchmark.measurePassivatedIds(kind);
                }
            }
        }
    }

    private void measureIdleEntities(SubjectKind kind) throws IOException, InterruptedException {
        try (BenchCluster cluster = BenchCluster.create(clusterSpec(kind, BenchNodeConfig.NO_PASSIVATION))
                .startNodes(1)) {
            activateEntities(cluster.child(0), "warm", WARM_UP_ENTITIES);
            double baselineBytes = readHeapBytes(cluster.child(0));
            activateEntities(cluster.child(0), "e", entities);
            double activeBytes = readHeapBytes(cluster.child(0));
            sheet.add(
                    entities + " entities",
                    "bytes per idle entity",
                    kind.label(),
                    (activeBytes - baselineBytes) / entities);
        }
    }

    private void measurePassivatedIds(SubjectKind kind) throws IOException, InterruptedException {
        try (BenchCluster cluster =
                BenchCluster.create(clusterSpec(kind, IDLE_TIMEOUT)).startNodes(1)) {
            activateEntities(cluster.child(0), "warm", WARM_UP_ENTITIES);
            double baselineBytes = awaitStableHeapBytes(cluster.child(0));
            activateEntities(cluster.child(0), "e", entities);
            double remainingBytes = awaitStableHeapBytes(cluster.child(0));
            sheet.add(
                    entities + " entities",
                    "bytes per passivated id",
                    kind.label(),
                    (remainingBytes - baselineBytes) / entities);
        }
    }

    /**
     * Returns the heap usage once it has stopped shrinking for twice the idle timeout, which means that all entities
     * are passivated.
     */
    private static double awaitStableHeapBytes(BenchProcess child) throws IOException, InterruptedException {
        double last = Double.MAX_VALUE;
        for (int attempt = 0; attempt < 60; attempt++) {
            Thread.sleep(2 * IDLE_TIMEOUT.toMillis());
            double current = readHeapBytes(child);
            if (last - current < last / 100) {
                return current;
            }
            last = current;
        }
        throw new IllegalStateException("The heap is still shrinking long after the entities' idle timeout");
    }

    private static double readHeapBytes(BenchProcess child) throws IOException, InterruptedException {
        return child.ask("weigh", NamedValues.empty(), COMMAND_TIMEOUT).getDouble("bytes");
    }

    private static void activateEntities(BenchProcess child, String prefix, int count)
            throws IOException, InterruptedException {
        child.ask("touch", NamedValues.empty().with("prefix", prefix).with("entities", count), COMMAND_TIMEOUT);
    }

    private static BenchCluster.ClusterSpec clusterSpec(SubjectKind kind, Duration passivateAfter) {
        return new BenchCluster.ClusterSpec(MemoryNode.class, kind, 1, SHARDS, passivateAfter);
    }
}
