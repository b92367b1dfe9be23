package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.List;

/**
 * Presence on three nodes, which only Muster has: how soon both others are told of who joins on one, and how long it takes to list a crowd.
 *
 * @param seconds for how long people join while it is timed, {@link #PER_SECOND} a second
 * @param sessions how many are there when they are listed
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
