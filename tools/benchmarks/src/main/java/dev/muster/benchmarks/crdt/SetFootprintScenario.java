package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.List;

/**
 * Scenario B7: the heap overhead per set element, excluding the element itself, on a node that received the set by
 * replication.
 */
record SetFootprintScenario(List<Integer> sizes) implements CrdtScenario {
    /** For smaller sets, unrelated changes in heap usage would dominate the result. */
    static final int MIN_SET_SIZE = 1_000_000;

    private static final int TIMEOUT_SECONDS = 120;
    private static final int SETTLE_MILLIS = 3000;

    @Override
    public void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException {
        for (int size : sizes) {
            double bytes = Double.POSITIVE_INFINITY;
            try (ReplicaCluster nodes = ReplicaCluster.start(subject, 2).join(2)) {
                double before = nodes.ask(1, "weigh", NamedValues.empty()).getDouble("bytes");
                nodes.ask(0, "fill", NamedValues.empty().with("from", 0).with("count", size));
                NamedValues request = NamedValues.empty().with("count", size).with("limit", TIMEOUT_SECONDS);
                if (Double.isFinite(nodes.ask(1, "reach", request).getDouble("seconds"))) {
                    Thread.sleep(SETTLE_MILLIS);
                    NamedValues after = nodes.ask(1, "weigh", NamedValues.empty());
                    bytes = (after.getDouble("bytes") - before) / size - after.getDouble("element");
                }
            } catch (IllegalStateException failure) {
                sheet.addNote(subject.label() + ", set of " + size + ": " + failure.getMessage());
            }
            sheet.add("B7 set of " + size, "overhead bytes per element", subject.label(), bytes);
        }
    }
}
