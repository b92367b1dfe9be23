package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.List;

/**
 * Scenario B11: presence on three nodes, which only Muster offers. Measures the time until a join on one node is
 * visible on both others, and the time to list a large topic.
 *
 * @param seconds the duration of the timed joins, at {@link #PER_SECOND} per second
 * @param sessions the number of sessions in the topic that is listed
 */
record PresenceScenario(int seconds, int sessions) implements CrdtScenario {
    private static final int NODES = 3;
    private static final int PER_SECOND = 20;
    private static final int TIMEOUT_SECONDS = 60;

    @Override
    public void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException {
        if (subject != CrdtSubject.MUSTER) {
            return;
        }
        try (ReplicaCluster nodes = ReplicaCluster.start(PresenceNode.class, NamedValues.empty(), NODES)
                .join(NODES)) {
            NamedValues request = NamedValues.empty()
                    .with("count", seconds * PER_SECOND)
                    .with("rate", PER_SECOND)
                    .with("limit", TIMEOUT_SECONDS);
            nodes.sendCommand(1, "meet", request);
            nodes.sendCommand(2, "meet", request);
            nodes.sendCommand(0, "enter", request);
            double[] millis = PropagationTimer.delaysMillis(
                    nodes.awaitReply(0), List.of(nodes.awaitReply(1), nodes.awaitReply(2)));
            sheet.add("B11 joins", "visible ms, p50", subject.label(), Percentile.of(millis, 0.5));
            sheet.add("B11 joins", "visible ms, p99", subject.label(), Percentile.of(millis, 0.99));
            nodes.ask(0, "crowd", NamedValues.empty().with("count", sessions));
            NamedValues list = NamedValues.empty().with("count", sessions).with("limit", TIMEOUT_SECONDS);
            sheet.add(
                    "B11 " + sessions + " present",
                    "ms to list all",
                    subject.label(),
                    nodes.ask(1, "list", list).getDouble("millis"));
        }
    }
}
