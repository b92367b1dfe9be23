package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;

/**
 * Five nodes add to one set at the same time, {@link #BATCH} elements twice a second each: what all of them send for each byte of an element
 * that another gets. One is the least there could be.
 *
 * @param seconds how long they do
 */
record Bursts(int seconds) implements Trial {
    private static final int NODES = 5;
    private static final int BATCH = 20;
    private static final int PER_SECOND = 2;
    private static final int LIMIT_SECONDS = 60;

    @Override
    public void run(Subject subject, Sheet sheet) throws IOException, InterruptedException {
        int count = seconds * PER_SECOND;
        try (Replicas nodes = Replicas.start(subject, NODES).join(NODES)) {
            double before = nodes.bytes();
            for (int node = 0; node < NODES; node++) {
                Words order = Words.none()
                        .with("from", node * count * BATCH)
                        .with("count", count)
                        .with("batch", BATCH)
                        .with("rate", PER_SECOND);
                nodes.say(node, "write", order);
            }
            for (int node = 0; node < NODES; node++) {
                nodes.answer(node);
            }
            int elements = NODES * count * BATCH;
            nodes.askAll("reach", Words.none().with("count", elements).with("limit", LIMIT_SECONDS));
            double needed = (double) elements * (NODES - 1) * Texts.ELEMENT_BYTES;
            sheet.add(
                    "B10 " + NODES + " nodes", "sent over needed", subject.label(), (nodes.bytes() - before) / needed);
        }
    }
}
