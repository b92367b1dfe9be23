package dev.muster.benchmarks.hot;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The {@code hot} case. Clients on three nodes add to one value, which is a replicated counter, a durable replicated
 * counter or an in-memory entity.
 */
public final class HotValueBenchmark {
    private static final List<String> SUBJECTS = List.of("counter", "durable", "entity");
    private static final int WARM_UP_CLIENTS = 200_000;

    private HotValueBenchmark() {}

    /** Measures all subjects alternately in one child JVM. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<Integer> sizes = options.intValues("senders", new Defaults("1000,1000000", "1000"), 100_000_000);
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(SUBJECTS);
        try (WorkDirectory directory = WorkDirectory.createTemporary("muster-hot");
                BenchProcess nodes = BenchProcess.startAndAwaitReady(
                        "hot",
                        HotValueNodes.class,
                        BenchCluster.JVM_FLAGS,
                        NamedValues.empty().with("data", directory.path()))) {
            for (String subject : SUBJECTS) {
                runClients(nodes, subject, Math.min(WARM_UP_CLIENTS, Collections.max(sizes)));
            }
            for (int round = 0; round < rounds; round++) {
                for (String subject : RoundOrder.forRound(SUBJECTS, round)) {
                    sheet.reportProgress("round " + round + ", " + subject);
                    for (int clients : sizes) {
                        NamedValues result = runClients(nodes, subject, clients);
                        sheet.add(clients + " clients", "ms", subject, result.getDouble("millis"));
                        sheet.add(clients + " clients", "stored records", subject, result.getDouble("records"));
                    }
                }
            }
        }
    }

    private static NamedValues runClients(BenchProcess nodes, String subject, int clients)
            throws IOException, InterruptedException {
        return nodes.ask(subject, NamedValues.empty().with("clients", clients), Duration.ofMinutes(30));
    }
}
