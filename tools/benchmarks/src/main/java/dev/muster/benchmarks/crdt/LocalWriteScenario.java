package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.List;

/**
 * Scenario B1: the write throughput of a single node, with several threads incrementing one counter and with one thread
 * adding to a set.
 *
 * @param threads the numbers of threads that increment the counter
 * @param sizes the initial set sizes, ascending
 */
record LocalWriteScenario(List<Integer> threads, List<Integer> sizes) implements CrdtScenario {
    private static final int WARM_UPS = 3;
    private static final int ROUND_MILLIS = 500;
    /** The number of elements added in the timed part. */
    private static final int BATCH = 20_000;
    /**
     * The number of elements first added to another set, so that the JIT has compiled the code before it is measured.
     */
    private static final int WARM_UP_ELEMENTS = 400_000;

    @Override
    public void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException {
        try (ReplicaCluster node = ReplicaCluster.start(subject, 1).join(1)) {
            for (int count : threads) {
                NamedValues request = NamedValues.empty().with("threads", count).with("millis", ROUND_MILLIS);
                NamedValues result = NamedValues.empty();
                for (int iteration = 0; iteration <= WARM_UPS; iteration++) {
                    result = node.ask(0, "count", request);
                }
                sheet.add(
                        "B1 " + count + " threads", "million increments/s", subject.label(), millionsPerSecond(result));
                sheet.add("B1 " + count + " threads", "CPU ns", subject.label(), result.getDouble("cpu"));
            }
        }
        for (int size : sizes) {
            try (ReplicaCluster node = ReplicaCluster.start(subject, 1).join(1)) {
                node.ask(0, "fill", NamedValues.empty().with("from", 0).with("count", size));
                node.ask(0, "practise", NamedValues.empty().with("count", WARM_UP_ELEMENTS));
                NamedValues result = node.ask(
                        0, "add", NamedValues.empty().with("from", size).with("count", BATCH));
                sheet.add("B1 set of " + size, "million additions/s", subject.label(), millionsPerSecond(result));
                sheet.add("B1 set of " + size, "CPU us", subject.label(), result.getDouble("cpu") / 1e3);
            }
        }
    }

    private static double millionsPerSecond(NamedValues result) {
        return result.getDouble("rate") / 1e6;
    }
}
