package dev.muster.benchmarks.store;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The {@code store} case. Measures the events persisted per second, by one JVM and by several that share a journal, and
 * the time to recover an entity from its events. The subjects are the values of SQLite's {@code synchronous} setting.
 */
public final class SqliteStoreBenchmark {
    private static final List<String> SUBJECTS = List.of("normal", "full", "off");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

    private final BenchOptions options;
    private final ResultSheet sheet;
    private final int rounds;
    private final int warmUps;
    private final List<String> subjects;

    private SqliteStoreBenchmark(BenchOptions options, ResultSheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.rounds = options.intValue("rounds", new Defaults("5", "1"), 1000);
        this.warmUps = options.intValue("warm-ups", new Defaults("4", "1"), 1000);
        this.subjects = options.choices("subjects", new Defaults("normal,full", "normal"), SUBJECTS);
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        SqliteStoreBenchmark benchmark = new SqliteStoreBenchmark(options, sheet);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(benchmark.subjects);
        List<String> modes = options.choices("modes", Defaults.always("write,recover"), List.of("write", "recover"));
        if (modes.contains("write")) {
            for (int nodes : options.intValues("nodes", new Defaults("1,3", "1"), 9)) {
                for (int entities : options.intValues("entities", new Defaults("1,100,1000", "1000"), 1_000_000)) {
                    benchmark.measureWrites(nodes, entities);
                }
            }
        }
        if (modes.contains("recover")) {
            for (int events : options.intValues("events", new Defaults("1,1000,100000", "1000"), 10_000_000)) {
                benchmark.measureRecovery(events);
            }
        }
    }

    /** Each subject has its own journal, which grows from round to round. */
    private void measureWrites(int nodes, int entities) throws IOException, InterruptedException {
        String cell = nodes + " JVM, " + entities + " entities";
        List<JournalGroup> groups = new ArrayList<>();
        try {
            for (String subject : subjects) {
                groups.add(JournalGroup.open(subject, "write", nodes));
            }
            for (int round = -warmUps; round < rounds; round++) {
                sheet.reportProgress(cell + ", round " + round);
                Map<String, Double> rates = new HashMap<>();
                for (JournalGroup group : RoundOrder.forRound(groups, round + warmUps)) {
                    rates.put(group.subject, runWriteRound(cell, group, entities, round));
                }
                Double flushed = rates.get("full");
                Double unflushed = rates.get("normal");
                if (round >= 0 && flushed != null && unflushed != null) {
                    sheet.add(cell, "% of the unflushed rate", "full", 100 * flushed / unflushed);
                }
            }
        } finally {
            for (JournalGroup group : groups) {
                group.close();
            }
        }
    }

    /** Returns the events per second. */
    private double runWriteRound(String cell, JournalGroup group, int entities, int round)
            throws IOException, InterruptedException {
        int seconds = options.intValue("seconds", new Defaults("5", "1"), 1000);
        int commitsBefore = group.countCommits();
        for (int index = 0; index < group.children.size(); index++) {
            NamedValues request = NamedValues.empty()
                    .with("prefix", "n" + index + "-")
                    .with("entities", entities)
                    .with("window", Math.max(1, Math.min(entities, 1000) / group.children.size()))
                    .with("seconds", seconds);
            group.children.get(index).sendCommand("write", request);
        }
        double rate = 0;
        double events = 0;
        double longestPause = 0;
        double median = 0;
        double p99 = 0;
        double cpu = 0;
        for (BenchProcess child : group.children) {
            NamedValues result = child.awaitReply(COMMAND_TIMEOUT);
            rate += result.getDouble("rate");
            events += result.getInt("events");
            cpu += result.getDouble("cpu") * result.getDouble("rate");
            longestPause = Math.max(longestPause, result.getDouble("pause"));
            median = Math.max(median, result.getDouble("p50"));
            p99 = Math.max(p99, result.getDouble("p99"));
        }
        if (round >= 0) {
            sheet.add(cell, "thousand events/s", group.subject, rate / 1e3);
            sheet.add(cell, "p50 ms", group.subject, median);
            sheet.add(cell, "p99 ms", group.subject, p99);
            sheet.add(cell, "longest pause ms", group.subject, longestPause);
            sheet.add(cell, "CPU us", group.subject, cpu / rate);
            if (group.subject.equals("full")) {
                sheet.add(
                        cell,
                        "flushes per 1,000 events",
                        "full",
                        1e3 * (group.countCommits() - commitsBefore) / events);
            }
        }
        return rate;
    }

    private void measureRecovery(int events) throws IOException, InterruptedException {
        String cell = "recovery of " + events + " events";
        sheet.reportProgress(cell);
        for (String subject : subjects.subList(0, 1)) {
            try (JournalGroup group = JournalGroup.open(subject, "recover", 1)) {
                NamedValues request = NamedValues.empty().with("id", "old").with("events", events);
                group.children.get(0).ask("fill", request, COMMAND_TIMEOUT);
                for (int round = -warmUps; round < rounds; round++) {
                    NamedValues result = group.children.get(0).ask("recover", request, COMMAND_TIMEOUT);
                    if (result.getInt("balance") != events) {
                        throw new IllegalStateException(
                                "Recovered only " + result.getString("balance") + " of " + events + " events");
                    }
                    if (round >= 0) {
                        sheet.add(cell, "ms", subject, result.getDouble("millis"));
                    }
                }
            }
        }
    }

    /** The child JVMs that share one journal, and the directory that contains it. */
    private record JournalGroup(String subject, Path directory, List<BenchProcess> children) implements AutoCloseable {
        static JournalGroup open(String subject, String workload, int nodes) throws IOException, InterruptedException {
            JournalGroup group =
                    new JournalGroup(subject, Files.createTempDirectory("muster-bench"), new ArrayList<>());
            try {
                List<String> flags = new ArrayList<>(BenchCluster.JVM_FLAGS);
                flags.add("-Dmuster.persistence.sqlite.synchronous=" + subject.toUpperCase(Locale.ROOT));
                flags.add("-Dmuster.accepted-risks=unflushed-writes");
                NamedValues params = BenchStore.sqlite(group.directory).with("use", workload);
                for (int index = 0; index < nodes; index++) {
                    group.children.add(
                            BenchProcess.startAndAwaitReady(subject + " " + index, StoreNode.class, flags, params));
                }
                return group;
            } catch (IOException | InterruptedException | RuntimeException failed) {
                group.close();
                throw failed;
            }
        }

        /**
         * Returns the transaction counter in the header of the WAL index (https://sqlite.org/walformat.html). With
         * {@code FULL}, each transaction is one flush. The few flushes of checkpoints are not counted.
         */
        int countCommits() throws IOException {
            try (InputStream index = Files.newInputStream(directory.resolve("journal.db-shm"))) {
                return ByteBuffer.wrap(index.readNBytes(12))
                        .order(ByteOrder.nativeOrder())
                        .getInt(8);
            }
        }

        @Override
        public void close() throws IOException {
            children.forEach(BenchProcess::close);
            WorkDirectory.deleteRecursively(directory);
        }
    }
}
