package dev.muster.benchmarks.locks;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The {@code locks} case. Three processes acquire locks on Muster with the default SQLite settings, on Muster with an
 * fsync per write ({@code full}), and on etcd, which always syncs. An instance owns the processes of one measurement.
 */
public final class LockBenchmark implements AutoCloseable {
    private static final int NODES = 3;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);
    /** Disables the C2 compiler, because nine JVMs would spend longer compiling than being measured. */
    private static final List<String> JVM_FLAGS = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private final Path directory = Files.createTempDirectory("muster-bench");
    private final List<BenchProcess> children = new ArrayList<>();
    private final EtcdCluster etcd = new EtcdCluster();

    private LockBenchmark() throws IOException {}

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> subjects = new ArrayList<>(
                options.choices("subjects", Defaults.always("muster,full,etcd"), List.of("muster", "full", "etcd")));
        List<String> modes = options.choices("modes", Defaults.always("latency,kill"), List.of("latency", "kill"));
        int rounds = options.intValue("rounds", new Defaults("6", "1"), 1000);
        sheet.addNote("each JVM with " + String.join(" ", JVM_FLAGS));
        if (EtcdCluster.isInstalled()) {
            sheet.addNote(EtcdCluster.version());
        } else if (subjects.remove("etcd")) {
            sheet.addNote("etcd is skipped because it is not on the PATH");
        }
        sheet.setColumnOrder(subjects);
        if (modes.contains("latency")) {
            try (LockBenchmark processes = new LockBenchmark()) {
                processes.measureLatency(subjects, rounds, options, sheet);
            }
        }
        for (int round = 0; modes.contains("kill") && subjects.contains("muster") && round < rounds; round++) {
            sheet.reportProgress("kill, round " + round);
            try (LockBenchmark processes = new LockBenchmark()) {
                sheet.add(
                        "killed holder",
                        "ms until a waiter acquires",
                        "muster",
                        processes.measureTakeoverMillis(round));
            }
        }
    }

    private void measureLatency(List<String> subjects, int rounds, BenchOptions options, ResultSheet sheet)
            throws IOException, InterruptedException {
        int warmUps = options.intValue("warm-ups", new Defaults("2", "1"), 1000);
        int seconds = options.intValue("seconds", new Defaults("2", "1"), 60);
        List<Map.Entry<String, List<BenchProcess>>> clusters = new ArrayList<>();
        for (String subject : subjects) {
            clusters.add(Map.entry(subject, startCluster(subject)));
        }
        for (int round = -warmUps; round < rounds; round++) {
            sheet.reportProgress("latency, round " + round);
            for (Map.Entry<String, List<BenchProcess>> cluster : RoundOrder.forRound(clusters, round + warmUps)) {
                List<NamedValues> uncontended =
                        runLockCycles(List.of(cluster.getValue().get(Math.floorMod(round, NODES))), 1, 30, seconds);
                List<NamedValues> contended = runLockCycles(cluster.getValue(), 17, 1, seconds);
                if (round >= 0) {
                    recordLatencies(sheet, "uncontended", cluster.getKey(), uncontended);
                    recordLatencies(sheet, "50 waiters", cluster.getKey(), contended);
                }
            }
        }
    }

    /**
     * Kills the holder of a lock and returns the time until a waiter acquires it. Each round kills a different node and
     * uses a new lock name, whose entity may be on any node.
     */
    private double measureTakeoverMillis(int round) throws IOException, InterruptedException {
        List<BenchProcess> nodes = startCluster("muster");
        runLockCycles(nodes, 1, 30, 3);
        BenchProcess holder = nodes.get(round % NODES);
        BenchProcess waiter = nodes.get((round + 1) % NODES);
        NamedValues lock = NamedValues.empty().with("name", "held" + round);
        holder.ask("hold", lock, COMMAND_TIMEOUT);
        waiter.sendCommand("hold", lock);
        Thread.sleep(1500);
        long startNanos = System.nanoTime();
        holder.kill();
        waiter.awaitReply(COMMAND_TIMEOUT);
        return (System.nanoTime() - startNanos) / 1e6;
    }

    private List<BenchProcess> startCluster(String subject) throws IOException, InterruptedException {
        List<Integer> freePorts = HostMachine.freePorts(2 * NODES);
        List<Integer> ports = freePorts.subList(0, NODES);
        if (subject.equals("etcd")) {
            etcd.start(directory, ports, freePorts.subList(NODES, 2 * NODES));
        }
        String seeds = ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        for (int port : ports) {
            NamedValues params = NamedValues.empty()
                    .with("subject", subject)
                    .with("port", port)
                    .with("seeds", seeds)
                    .with("data", directory.resolve(subject));
            children.add(BenchProcess.start(subject + port, LockNode.class, JVM_FLAGS, params));
        }
        List<BenchProcess> started = List.copyOf(children.subList(children.size() - NODES, children.size()));
        for (BenchProcess child : started) {
            child.awaitReady();
        }
        return started;
    }

    private static List<NamedValues> runLockCycles(List<BenchProcess> nodes, int threads, int lockCount, int seconds)
            throws IOException, InterruptedException {
        NamedValues request = NamedValues.empty()
                .with("threads", threads)
                .with("names", lockCount)
                .with("seconds", seconds);
        return BenchProcess.askAll(nodes, "cycle", request, COMMAND_TIMEOUT);
    }

    private static void recordLatencies(ResultSheet sheet, String cell, String subject, List<NamedValues> results) {
        for (String call : List.of("acquire", "release")) {
            double[] millis = results.stream()
                    .flatMap(result -> Stream.of(result.getString(call).split(",", -1)))
                    .mapToDouble(nanos -> Long.parseLong(nanos) / 1e6)
                    .toArray();
            sheet.add(cell, call + " p50 ms", subject, Percentile.of(millis, 0.5));
            sheet.add(cell, call + " p99 ms", subject, Percentile.of(millis, 0.99));
        }
    }

    @Override
    public void close() throws IOException {
        children.forEach(BenchProcess::close);
        etcd.close();
        WorkDirectory.deleteRecursively(directory);
    }
}
