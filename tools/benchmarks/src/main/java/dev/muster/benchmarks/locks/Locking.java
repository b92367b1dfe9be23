package dev.muster.benchmarks.locks;

import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
import dev.muster.harness.WorkFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Three processes take locks: on Muster with SQLite's default, on Muster with a flush for each write ({@code full}), and on etcd, which always flushes. */
public final class Locking implements AutoCloseable {
    private static final int NODES = 3;
    private static final Duration LIMIT = Duration.ofMinutes(5);
    /** With the second compiler, nine JVMs would compile for longer than they are measured. */
    private static final List<String> FLAGS = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private final Path folder = Files.createTempDirectory("muster-bench");
    private final List<Child> children = new ArrayList<>();
    private final Etcd etcd = new Etcd();

    private Locking() throws IOException {}

    /** Measures all. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        List<String> subjects = new ArrayList<>(
                options.words("subjects", Defaults.always("muster,full,etcd"), List.of("muster", "full", "etcd")));
        List<String> modes = options.words("modes", Defaults.always("latency,kill"), List.of("latency", "kill"));
        int rounds = options.number("rounds", new Defaults("6", "1"), 1000);
        sheet.note("each JVM with " + String.join(" ", FLAGS));
        if (Etcd.isInstalled()) {
            sheet.note(Etcd.version());
        } else if (subjects.remove("etcd")) {
            sheet.note("etcd is left out, as it is not on the PATH");
        }
        sheet.columns(subjects);
        if (modes.contains("latency")) {
            try (Locking processes = new Locking()) {
                processes.latency(subjects, rounds, options, sheet);
            }
        }
        for (int round = 0; modes.contains("kill") && subjects.contains("muster") && round < rounds; round++) {
            sheet.progress("kill, round " + round);
            try (Locking processes = new Locking()) {
                sheet.add("killed holder", "ms until a waiter has it", "muster", processes.kill(round));
            }
        }
    }

    private void latency(List<String> subjects, int rounds, Options options, Sheet sheet)
            throws IOException, InterruptedException {
        int warmUps = options.number("warm-ups", new Defaults("2", "1"), 1000);
        int seconds = options.number("seconds", new Defaults("2", "1"), 60);
        List<Map.Entry<String, List<Child>>> clusters = new ArrayList<>();
        for (String subject : subjects) {
            clusters.add(Map.entry(subject, start(subject)));
        }
        for (int round = -warmUps; round < rounds; round++) {
            sheet.progress("latency, round " + round);
            for (Map.Entry<String, List<Child>> cluster : Turns.order(clusters, round + warmUps)) {
                List<Words> alone = cycle(List.of(cluster.getValue().get(Math.floorMod(round, NODES))), 1, 30, seconds);
                List<Words> contended = cycle(cluster.getValue(), 17, 1, seconds);
                if (round >= 0) {
                    note(sheet, "uncontended", cluster.getKey(), alone);
                    note(sheet, "50 waiters", cluster.getKey(), contended);
                }
            }
        }
    }

    /** Each round kills another node, and takes a name that may live on any of them. */
    private double kill(int round) throws IOException, InterruptedException {
        List<Child> nodes = start("muster");
        cycle(nodes, 1, 30, 3);
        Child holder = nodes.get(round % NODES);
        Child waiter = nodes.get((round + 1) % NODES);
        Words lock = Words.none().with("name", "held" + round);
        holder.ask("hold", lock, LIMIT);
        waiter.say("hold", lock);
        Thread.sleep(1500);
        long beginNanos = System.nanoTime();
        holder.kill();
        waiter.answer(LIMIT);
        return (System.nanoTime() - beginNanos) / 1e6;
    }

    private List<Child> start(String subject) throws IOException, InterruptedException {
        List<Integer> free = Machine.freePorts(2 * NODES);
        List<Integer> ports = free.subList(0, NODES);
        if (subject.equals("etcd")) {
            etcd.start(folder, ports, free.subList(NODES, 2 * NODES));
        }
        String seeds = ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        for (int port : ports) {
            Words words = Words.none()
                    .with("subject", subject)
                    .with("port", port)
                    .with("seeds", seeds)
                    .with("data", folder.resolve(subject));
            children.add(Child.start(subject + port, LockNode.class, FLAGS, words));
        }
        List<Child> started = List.copyOf(children.subList(children.size() - NODES, children.size()));
        for (Child child : started) {
            child.awaitReady();
        }
        return started;
    }

    private static List<Words> cycle(List<Child> nodes, int threads, int names, int seconds)
            throws IOException, InterruptedException {
        Words order = Words.none().with("threads", threads).with("names", names).with("seconds", seconds);
        return Child.askAll(nodes, "cycle", order, LIMIT);
    }

    private static void note(Sheet sheet, String cell, String subject, List<Words> answers) {
        for (String call : List.of("acquire", "release")) {
            double[] millis = answers.stream()
                    .flatMap(answer -> Stream.of(answer.text(call).split(",", -1)))
                    .mapToDouble(nanos -> Long.parseLong(nanos) / 1e6)
                    .toArray();
            sheet.add(cell, call + " p50 ms", subject, Percentile.of(millis, 0.5));
            sheet.add(cell, call + " p99 ms", subject, Percentile.of(millis, 0.99));
        }
    }

    @Override
    public void close() throws IOException {
        children.forEach(Child::close);
        etcd.close();
        WorkFolder.delete(folder);
    }
}
