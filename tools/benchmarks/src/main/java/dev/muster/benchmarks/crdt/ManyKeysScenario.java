package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.List;

/**
 * Scenarios B5 and B6: one node holds many counters. Measures the time until a joining node has all of them, the idle
 * traffic of both nodes, and the time and bytes needed to converge after a few counters changed during a partition.
 *
 * @param counts the numbers of counters, ascending; each gets a new cluster
 * @param idleSeconds the duration of the idle traffic measurement
 */
record ManyKeysScenario(List<Integer> counts, int idleSeconds) implements CrdtScenario {
    private static final int CHANGED_KEYS = 10;
    private static final int TIMEOUT_SECONDS = 120;
    private static final int PARTITION_MILLIS = 3000;

    @Override
    public void run(CrdtSubject subject, ResultSheet sheet) throws IOException, InterruptedException {
        for (int count : counts) {
            try (ReplicaCluster nodes = ReplicaCluster.start(subject, 2).join(1)) {
                nodes.ask(0, "touch", NamedValues.empty().with("count", count));
                measureInitialSync(nodes, count, subject, sheet);
                measureIdleTraffic(nodes, count, subject, sheet);
                measurePartitionHealing(nodes, count, subject, sheet);
            } catch (IllegalStateException failure) {
                sheet.addNote(subject.label() + ", " + count + " keys: " + failure.getMessage());
            }
        }
    }

    private static void measureInitialSync(ReplicaCluster nodes, int count, CrdtSubject subject, ResultSheet sheet)
            throws IOException, InterruptedException {
        nodes.join(2);
        double seconds = nodes.ask(
                        1, "find", NamedValues.empty().with("count", count).with("limit", TIMEOUT_SECONDS))
                .getDouble("seconds");
        sheet.add("B5 " + count + " keys", "seconds to sync a new node", subject.label(), seconds);
        if (Double.isInfinite(seconds)) {
            throw new IllegalStateException("did not reach the new node within " + TIMEOUT_SECONDS + " s");
        }
    }

    private void measureIdleTraffic(ReplicaCluster nodes, int count, CrdtSubject subject, ResultSheet sheet)
            throws IOException, InterruptedException {
        Thread.sleep(PARTITION_MILLIS);
        double before = nodes.totalBytesSent();
        Thread.sleep(idleSeconds * 1000L);
        double rate = (nodes.totalBytesSent() - before) / idleSeconds;
        sheet.add("B5 " + count + " keys", "kB/s when idle", subject.label(), rate / 1e3);
    }

    private static void measurePartitionHealing(ReplicaCluster nodes, int count, CrdtSubject subject, ResultSheet sheet)
            throws IOException, InterruptedException {
        nodes.sendLinkCommand("cut");
        nodes.ask(0, "touch", NamedValues.empty().with("count", CHANGED_KEYS));
        Thread.sleep(PARTITION_MILLIS);
        double before = nodes.totalBytesSent();
        nodes.sendLinkCommand("heal");
        NamedValues request =
                NamedValues.empty().with("count", CHANGED_KEYS).with("value", 2).with("limit", TIMEOUT_SECONDS);
        double seconds = nodes.ask(1, "agree", request).getDouble("seconds");
        String cell = "B6 " + CHANGED_KEYS + " of " + count + " keys";
        sheet.add(cell, "seconds to heal", subject.label(), seconds);
        sheet.add(cell, "kB to heal", subject.label(), (nodes.totalBytesSent() - before) / 1e3);
    }
}
