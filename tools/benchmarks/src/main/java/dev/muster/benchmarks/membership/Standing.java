package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The standing cost of a member: what each sends and computes while nothing happens, in clusters of several sizes. */
public final class Standing {
    /** Nine JVMs are what a small machine carries. */
    private static final int MOST_NODES = 32;

    private Standing() {}

    /** Measures a new cluster of each subject and size in each round. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        List<String> labels = options.words("subjects", Defaults.always("muster,pekko"), Subject.labels());
        List<Integer> sizes = options.numbers("nodes", new Defaults("3,5,9", "3"), MOST_NODES);
        int rounds = options.number("rounds", new Defaults("2", "1"), 1000);
        Duration time = Duration.ofSeconds(options.number("seconds", new Defaults("60", "3"), 3600));
        // Remoting abbreviates names after its first minute, and says anew each minute how.
        Duration calm = Duration.ofSeconds(options.number("settle", new Defaults("70", "2"), 3600));
        sheet.columns(labels);
        sheet.note(Runtime.getRuntime().availableProcessors() + " processors, Java " + Runtime.version()
                + ", each node with " + String.join(" ", IdleCluster.FLAGS));
        sheet.note("each member, each second");
        for (int size : sizes) {
            for (int round = 0; round < rounds; round++) {
                for (String label : Turns.order(labels, round)) {
                    sheet.progress(size + " nodes, round " + (round + 1) + ", " + label);
                    try (IdleCluster cluster = IdleCluster.start(Subject.labelled(label), size)) {
                        Thread.sleep(calm.toMillis());
                        cluster.rates(time).forEach((figure, rate) -> sheet.add(size + " nodes", figure, label, rate));
                    }
                }
            }
        }
    }
}
