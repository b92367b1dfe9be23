package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;

/**
 * Scenario B10: five nodes add to one set concurrently, each {@link #BATCH} elements twice per second. Measures the
 * bytes sent by all nodes divided by the element bytes that have to reach other nodes, so the ideal result is 1.
 *
 * @param seconds how long the nodes write
 */
record ConcurrentAddScenario(int seconds) implements CrdtScenario {
    private static final int NODES = 5;
    private static final int BATCH = 20;
    private static final int PER_SECOND = 2;
    private static final int TIMEOUT_SECONDS = 60;

    @Override
    public void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException {
        int count = seconds * PER_SECOND;
        try (ReplicaCluster nodes = ReplicaCluster.start(subject, NODES).join(NODES)) {
            double before = nodes.totalBytesSent();
            for (int node = 0; node < NODES; node++) {
                NamedValues request = NamedValues.empty()
                        .with("from", node * count * BATCH)
                        .with("count", count)
                        .with("batch", BATCH)
                        .with("rate", PER_SECOND);
                nodes.sendCommand(node, "write", request);
            }
            for (int node = 0; node < NODES; node++) {
                nodes.awaitReply(node);
            }
            int elements = NODES * count * BATCH;
            nodes.askAll("reach", NamedValues.empty().with("count", elements).with("limit", TIMEOUT_SECONDS));
            double needed = (double) elements * (NODES - 1) * CrdtTestData.ELEMENT_BYTES;
            sheet.add(
                    "B10 " + NODES + " nodes",
                    "bytes sent/needed",
                    subject.label(),
                    (nodes.totalBytesSent() - before) / needed);
        }
    }
}
