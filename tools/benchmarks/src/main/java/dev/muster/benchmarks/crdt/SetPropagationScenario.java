package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Scenarios B2 and B3: one of three nodes adds to a prefilled set. Measures the time until each element is visible on
 * both other nodes, and the bytes sent per addition.
 *
 * @param sizes the initial set sizes, ascending
 * @param latencyLoad the additions whose propagation is timed
 * @param trafficLoad the additions whose traffic is counted; slow and long enough to span ten anti-entropy rounds of
 *     either subject
 */
record SetPropagationScenario(List<Integer> sizes, WriteRate latencyLoad, WriteRate trafficLoad)
        implements CrdtScenario {
    private static final int NODES = 3;
    private static final int FILL_TIMEOUT_SECONDS = 60;
    private static final int VISIBILITY_TIMEOUT_SECONDS = 20;
    /** The time allowed for replication that is still in progress to finish. */
    private static final int SETTLE_MILLIS = 2500;

    /** The number of elements to add and their rate. {@link #NONE} skips the measurement. */
    record WriteRate(int count, int perSecond) {
        static final WriteRate NONE = new WriteRate(0, 1);
    }

    @Override
    public void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException {
        int next = 0;
        List<Integer> remainingSizes = new ArrayList<>(sizes);
        try (ReplicaCluster nodes = ReplicaCluster.start(subject, NODES).join(NODES)) {
            while (!remainingSizes.isEmpty()) {
                int size = remainingSizes.get(0);
                nodes.ask(0, "fill", NamedValues.empty().with("from", next).with("count", size - next));
                awaitSize(nodes, size);
                next = size;
                if (latencyLoad.count > 0) {
                    measurePropagationDelay(nodes, size, next, subject, sheet);
                    next += latencyLoad.count;
                }
                if (trafficLoad.count > 0) {
                    measureBytesPerAddition(nodes, size, next, subject, sheet);
                    next += trafficLoad.count;
                }
                remainingSizes.remove(0);
            }
        } catch (IllegalStateException failure) {
            sheet.addNote(subject.label() + ", set of " + remainingSizes.get(0) + ": " + failure.getMessage());
            remainingSizes.forEach(size -> recordNotConverged(size, subject, sheet));
        }
    }

    private void recordNotConverged(int size, CrdtSubject subject, ResultSheet sheet) {
        if (latencyLoad.count > 0) {
            sheet.add("B2 set of " + size, "visible ms, p50", subject.label(), Double.POSITIVE_INFINITY);
            sheet.add("B2 set of " + size, "visible ms, p99", subject.label(), Double.POSITIVE_INFINITY);
        }
        if (trafficLoad.count > 0) {
            sheet.add("B3 set of " + size, "bytes per addition", subject.label(), Double.POSITIVE_INFINITY);
        }
    }

    private static void awaitSize(ReplicaCluster nodes, int size) throws IOException, InterruptedException {
        NamedValues request = NamedValues.empty().with("count", size).with("limit", FILL_TIMEOUT_SECONDS);
        for (NamedValues reached : nodes.askAll("reach", request)) {
            if (Double.isInfinite(reached.getDouble("seconds"))) {
                throw new IllegalStateException("did not reach all nodes within " + FILL_TIMEOUT_SECONDS + " s");
            }
        }
        Thread.sleep(SETTLE_MILLIS);
    }

    private void measurePropagationDelay(
            ReplicaCluster nodes, int size, int firstElement, CrdtSubject subject, ResultSheet sheet)
            throws IOException, InterruptedException {
        NamedValues request = writeParams(firstElement, latencyLoad)
                .with("limit", latencyLoad.count / latencyLoad.perSecond + VISIBILITY_TIMEOUT_SECONDS);
        for (int node = 1; node < NODES; node++) {
            nodes.sendCommand(node, "watch", request);
        }
        nodes.sendCommand(0, "write", request);
        List<NamedValues> seen = new ArrayList<>();
        for (int node = 1; node < NODES; node++) {
            seen.add(nodes.awaitReply(node));
        }
        double[] millis = PropagationTimer.delaysMillis(nodes.awaitReply(0), seen);
        sheet.add("B2 set of " + size, "visible ms, p50", subject.label(), Percentile.of(millis, 0.5));
        sheet.add("B2 set of " + size, "visible ms, p99", subject.label(), Percentile.of(millis, 0.99));
    }

    private void measureBytesPerAddition(
            ReplicaCluster nodes, int size, int firstElement, CrdtSubject subject, ResultSheet sheet)
            throws IOException, InterruptedException {
        double before = nodes.totalBytesSent();
        nodes.ask(0, "write", writeParams(firstElement, trafficLoad));
        awaitSize(nodes, firstElement + trafficLoad.count);
        sheet.add(
                "B3 set of " + size,
                "bytes per addition",
                subject.label(),
                (nodes.totalBytesSent() - before) / trafficLoad.count);
    }

    private static NamedValues writeParams(int firstElement, WriteRate writeRate) {
        return NamedValues.empty()
                .with("from", firstElement)
                .with("count", writeRate.count)
                .with("batch", 1)
                .with("rate", writeRate.perSecond);
    }
}
