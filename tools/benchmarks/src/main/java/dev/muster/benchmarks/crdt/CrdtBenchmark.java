package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.micro.JmhRunner;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The {@code crdt} case. Runs each selected scenario against Muster's replicated data and against Pekko Distributed
 * Data, with default and with tuned settings.
 */
public final class CrdtBenchmark {
    private static final List<String> CASES = List.of("B1", "B2", "B3", "B4", "B5", "B6", "B7", "B10", "B11", "B12");
    private static final int MAX_SIZE = 10_000_000;

    /** Shorter than the time that {@link ReplicaCluster} allows for a command. */
    private static final int MAX_LIMIT_SECONDS = 300;

    private final BenchOptions options;
    private final List<String> cases;

    private CrdtBenchmark(BenchOptions options) {
        this.options = options;
        this.cases = options.choices("case", new Defaults(String.join(",", CASES), "B1,B3,B12"), CASES);
    }

    /** Runs each selected scenario once per round and subject. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        CrdtBenchmark benchmark = new CrdtBenchmark(options);
        List<String> labels = options.choices(
                "subjects", new Defaults(String.join(",", CrdtSubject.labels()), "muster"), CrdtSubject.labels());
        int rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        Map<String, CrdtScenario> scenarios = benchmark.selectedScenarios();
        sheet.setColumnOrder(labels);
        BenchCluster.describeMachine(sheet);
        sheet.addNote("tuned: " + CrdtSubject.TUNED.settings());
        for (Map.Entry<String, CrdtScenario> scenario : scenarios.entrySet()) {
            for (int round = 0; round < rounds; round++) {
                for (String label : RoundOrder.forRound(labels, round)) {
                    sheet.reportProgress(scenario.getKey() + ", round " + (round + 1) + ", " + label);
                    scenario.getValue().run(CrdtSubject.fromLabel(label), sheet);
                }
            }
        }
        if (benchmark.cases.contains("B4")) {
            JmhRunner.runSetMergeBenchmark(options, sheet);
        }
    }

    /** Returns the scenarios in numerical order. Some are combined so that they share a cluster. */
    private Map<String, CrdtScenario> selectedScenarios() {
        List<Integer> sizes =
                options.intValues("elements", new Defaults("1000,10000,100000,1000000", "1000"), MAX_SIZE);
        int seconds = options.intValue("seconds", new Defaults("25", "3"), 3600);
        Map<String, CrdtScenario> scenarios = new LinkedHashMap<>();
        if (cases.contains("B1")) {
            List<Integer> threads = options.intValues("senders", Defaults.always("1,2"), 64);
            scenarios.put("B1", new LocalWriteScenario(threads, sizes));
        }
        if (cases.contains("B2") || cases.contains("B3")) {
            SetPropagationScenario.WriteRate delays = cases.contains("B2")
                    ? new SetPropagationScenario.WriteRate(seconds * 5, 5)
                    : SetPropagationScenario.WriteRate.NONE;
            SetPropagationScenario.WriteRate bytes = cases.contains("B3")
                    ? new SetPropagationScenario.WriteRate(seconds, 1)
                    : SetPropagationScenario.WriteRate.NONE;
            scenarios.put("B2 and B3", new SetPropagationScenario(sizes, delays, bytes));
        }
        if (cases.contains("B5") || cases.contains("B6")) {
            scenarios.put(
                    "B5 and B6",
                    new ManyKeysScenario(
                            options.intValues("keys", new Defaults("100000,1000000", "1000"), MAX_SIZE), seconds));
        }
        if (cases.contains("B7")) {
            scenarios.put(
                    "B7",
                    new SetFootprintScenario(sizes.stream()
                            .filter(size -> size >= SetFootprintScenario.MIN_SET_SIZE)
                            .toList()));
        }
        if (cases.contains("B10")) {
            scenarios.put("B10", new ConcurrentAddScenario(seconds));
        }
        if (cases.contains("B11")) {
            scenarios.put(
                    "B11",
                    new PresenceScenario(
                            seconds, options.intValue("sessions", new Defaults("100000", "10000"), MAX_SIZE)));
        }
        if (cases.contains("B12")) {
            scenarios.put(
                    "B12",
                    new JoinScenario(
                            options.intValues("elements", new Defaults("1000000", "10000"), MAX_SIZE),
                            options.intValue("rate", Defaults.always("20"), 10_000),
                            options.intValue("limit", new Defaults("120", "30"), MAX_LIMIT_SECONDS)));
        }
        return scenarios;
    }
}
