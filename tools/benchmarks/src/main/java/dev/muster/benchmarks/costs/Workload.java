package dev.muster.benchmarks.costs;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The operations whose cost is measured. */
enum Workload {
    ASK(400_000),
    REMOTE_ASK(100_000),
    EVENT(20_000),
    STATE_20(12_000),
    STATE_1000(1_000),
    KEYED(10_000),
    REMINDER(5_000),
    WORKFLOW(2_000);

    private final int operationsPerRound;

    Workload(int operationsPerRound) {
        this.operationsPerRound = operationsPerRound;
    }

    static List<String> labels() {
        return Arrays.stream(values()).map(Workload::label).toList();
    }

    static Workload parse(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns a number of operations that take up to a second in a warm JVM. */
    int operationsPerRound() {
        return operationsPerRound;
    }
}
