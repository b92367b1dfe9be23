package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The {@code membership} case. Measures the traffic and CPU time per member in idle clusters of several sizes. */
public final class IdleCostBenchmark {
    /** The upper limit of {@code --nodes}. A small machine can run only about nine JVMs. */
    static final int MAX_NODES = 32;

    private IdleCostBenchmark() {}

    /** Starts and measures a new cluster for each subject, size and round. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> labels = options.choices("subjects", Defaults.always("muster,pekko"), MembershipSubject.labels());
        List<Integer> sizes = options.intValues("nodes", new Defaults("3,5,9", "3"), MAX_NODES);
        int rounds = options.intValue("rounds", new Defaults("2", "1"), 1000);
        Duration duration = Duration.ofSeconds(options.intValue("seconds", new Defaults("60", "3"), 3600));
        // Remoting starts to compress names after its first minute, and advertises new compression tables every minute.
        Duration settleTime = Duration.ofSeconds(options.intValue("settle", new Defaults("70", "2"), 3600));
        sheet.setColumnOrder(labels);
        BenchCluster.describeMachine(sheet, IdleCluster.JVM_FLAGS);
        sheet.addNote("all figures are per member and per second");
        for (int size : sizes) {
            for (int round = 0; round < rounds; round++) {
                for (String label : RoundOrder.forRound(labels, round)) {
                    sheet.reportProgress(size + " nodes, round " + (round + 1) + ", " + label);
                    try (IdleCluster cluster = IdleCluster.start(MembershipSubject.fromLabel(label), size)) {
                        Thread.sleep(settleTime.toMillis());
                        cluster.measureRates(duration)
                                .forEach((figure, rate) -> sheet.add(size + " nodes", figure, label, rate));
                    }
                }
            }
        }
    }
}
