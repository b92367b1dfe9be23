package dev.muster.benchmarks.startup;

import dev.muster.benchmarks.activation.ActivationNode;
import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.load.Kind;
import dev.muster.benchmarks.load.Place;
import dev.muster.benchmarks.load.Site;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Launches the JVMs of a new cluster, all at once, until every member is Up and an entity has answered: wall seconds, and
 * the processor time and the memory that all of them have taken by then.
 */
public final class StartUp {
    /** What favours a quick start; the collector that {@link Crew#FLAGS} choose is taken back. */
    private static final List<String> FLAGS =
            List.of("-XX:-UseG1GC", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xms256m", "-Xmx256m", "-Xmn85m");

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int SHARDS = 256;

    private StartUp() {}

    private record Cost(double seconds, double cpuSeconds, double mebibytes) {}

    /** Measures a new cluster of each subject and size in each round, after one of each subject that reads the jars into memory. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        List<String> labels = options.words("subjects", Defaults.always("muster,typed"), Kind.clustered());
        List<Integer> sizes = options.numbers("nodes", new Defaults("1,3", "3"), 9);
        int rounds = options.number("rounds", new Defaults("8", "1"), 1000);
        Crew.describe(sheet);
        sheet.note("and here " + String.join(" ", FLAGS));
        sheet.columns(labels);
        for (String label : labels) {
            measure(Kind.labelled(label), 1);
        }
        for (int size : sizes) {
            String cell = size + (size == 1 ? " node" : " nodes");
            for (int round = 0; round < rounds; round++) {
                for (String label : Turns.order(labels, round)) {
                    sheet.progress(cell + ", round " + (round + 1) + ", " + label);
                    Cost cost = measure(Kind.labelled(label), size);
                    sheet.add(cell, "wall seconds", label, cost.seconds());
                    sheet.add(cell, "CPU seconds", label, cost.cpuSeconds());
                    sheet.add(cell, "resident MiB", label, cost.mebibytes());
                }
            }
        }
    }

    private static Cost measure(Kind kind, int size) throws IOException, InterruptedException {
        Crew.Plan plan = new Crew.Plan(ActivationNode.class, kind, 1, SHARDS, Site.NEVER);
        try (Crew crew = Crew.of(plan, new Crew.Lodging(Place::free, FLAGS))) {
            long beginNanos = System.nanoTime();
            crew.start(size);
            crew.child(0).ask("fresh", Words.none().with("prefix", "first").with("entities", 1), LIMIT);
            double seconds = (System.nanoTime() - beginNanos) / 1e9;
            double cpuSeconds = 0;
            double mebibytes = 0;
            for (Child child : crew.children()) {
                cpuSeconds += child.ask("cost", Words.none(), LIMIT).value("cpu") / 1e9;
                mebibytes += residentMebibytes(child.pid());
            }
            return new Cost(seconds, cpuSeconds, mebibytes);
        }
    }

    private static double residentMebibytes(long pid) throws IOException {
        Path status = Path.of("/proc", Long.toString(pid), "status");
        return Files.readAllLines(status).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToDouble(line -> Double.parseDouble(line.replaceAll("[^0-9]", "")) / 1024)
                .findFirst()
                .orElseThrow();
    }
}
