package dev.muster.benchmarks.journal;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.cassandra.CassandraServer;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code cassandra} case. Compares Muster's journal with pekko-persistence-cassandra on one server: with the default
 * settings, without the event index, and on tables of version 2. It measures writes and activations, and then how many
 * acknowledged events each loses when two nodes write to the same entity.
 */
public final class CassandraJournalBenchmark {
    private static final List<String> SUBJECTS = List.of("no-index", "default", JournalNode.VERSION_2, "plugin");
    private static final int ACTIVATED_ENTITIES = 500;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

    private final BenchOptions options;
    private final ResultSheet sheet;
    private final int seconds;

    private CassandraJournalBenchmark(BenchOptions options, ResultSheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.seconds = options.intValue("seconds", new Defaults("5", "1"), 1000);
    }

    /** A journal under test and the child JVM that runs it. */
    private record JournalProcess(String name, BenchProcess child) {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> names = options.choices("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        sheet.addNote(Runtime.getRuntime().availableProcessors()
                + " processors, shared with one Cassandra server, Java " + Runtime.version());
        sheet.setColumnOrder(names);
        Path directory = Files.createTempDirectory("muster-bench");
        List<JournalProcess> subjects = new ArrayList<>();
        try (CassandraServer server = CassandraServer.start(directory, 0)) {
            for (String name : names) {
                NamedValues params = NamedValues.empty().with("subject", name).with("server", server.address());
                subjects.add(new JournalProcess(
                        name,
                        BenchProcess.startAndAwaitReady(name, JournalNode.class, BenchCluster.JVM_FLAGS, params)));
            }
            CassandraJournalBenchmark benchmark = new CassandraJournalBenchmark(options, sheet);
            for (int entities : options.intValues("entities", new Defaults("1,100,1000", "10"), 10_000)) {
                benchmark.measureWrites(subjects, entities);
            }
            benchmark.measureActivations(subjects);
            benchmark.measureConcurrentWriters(subjects);
        } finally {
            subjects.forEach(journalProcess -> journalProcess.child().close());
            WorkDirectory.deleteRecursively(directory);
        }
    }

    private void measureWrites(List<JournalProcess> subjects, int entities) throws IOException, InterruptedException {
        String cell = entities + " entities";
        int rounds = options.intValue("rounds", new Defaults("5", "1"), 1000);
        int warmUps = options.intValue("warm-ups", new Defaults("3", "1"), 1000);
        for (int round = -warmUps; round < rounds; round++) {
            sheet.reportProgress(cell + ", round " + round);
            for (JournalProcess journalProcess : RoundOrder.forRound(subjects, round + warmUps)) {
                NamedValues request = NamedValues.empty()
                        .with("round", journalProcess.name() + "-" + entities + "-" + round)
                        .with("entities", entities)
                        .with("seconds", seconds);
                NamedValues result = journalProcess.child().ask("write", request, COMMAND_TIMEOUT);
                if (round >= 0) {
                    sheet.add(cell, "events/s", journalProcess.name(), result.getDouble("rate"));
                    sheet.add(cell, "p50 ms", journalProcess.name(), result.getDouble("p50"));
                    sheet.add(cell, "p99 ms", journalProcess.name(), result.getDouble("p99"));
                    sheet.add(cell, "CPU us", journalProcess.name(), result.getDouble("cpu"));
                }
            }
        }
    }

    private void measureActivations(List<JournalProcess> subjects) throws IOException, InterruptedException {
        int rounds = options.intValue("rounds", new Defaults("5", "1"), 1000);
        for (int round = -1; round < rounds; round++) {
            for (JournalProcess journalProcess : RoundOrder.forRound(subjects, round + 1)) {
                NamedValues request = NamedValues.empty()
                        .with("round", journalProcess.name() + "-activation-" + round)
                        .with("entities", ACTIVATED_ENTITIES);
                NamedValues result = journalProcess.child().ask("activate", request, COMMAND_TIMEOUT);
                if (round >= 0) {
                    sheet.add(
                            "activation and passivation",
                            "entities/s",
                            journalProcess.name(),
                            result.getDouble("rate"));
                }
            }
        }
    }

    private void measureConcurrentWriters(List<JournalProcess> subjects) throws IOException, InterruptedException {
        for (JournalProcess journalProcess : subjects) {
            NamedValues request =
                    NamedValues.empty().with("round", journalProcess.name()).with("seconds", seconds);
            NamedValues result = journalProcess.child().ask("overlap", request, COMMAND_TIMEOUT);
            sheet.add(
                    "two nodes write one entity",
                    "acknowledged",
                    journalProcess.name(),
                    result.getDouble("acknowledged"));
            sheet.add(
                    "two nodes write one entity",
                    "acknowledged but lost",
                    journalProcess.name(),
                    result.getDouble("lost"));
        }
    }
}
