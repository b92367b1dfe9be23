package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * One of three nodes adds to a set of some size: how soon both others see each element, and what that costs on the wire.
 *
 * @param sizes of the set before, ascending
 * @param delays how the elements come whose way is timed
 * @param bytes how those come whose cost is counted; slow and long enough for ten rounds of either side's anti-entropy
 */
record Updates(List<Integer> sizes, Stream delays, Stream bytes) implements Trial {
    private static final int NODES = 3;
    private static final int FILL_SECONDS = 60;
    private static final int SEE_SECONDS = 20;
    /** In which what was begun comes to its end. */
    private static final int CALM_MILLIS = 2500;

    /** So many elements, so many a second; none if it is not wanted. */
    record Stream(int count, int perSecond) {
        static final Stream NONE = new Stream(0, 1);
    }

    @Override
    public void run(Subject subject, Sheet sheet) throws IOException, InterruptedException {
        int next = 0;
        List<Integer> left = new ArrayList<>(sizes);
        try (Replicas nodes = Replicas.start(subject, NODES).join(NODES)) {
            while (!left.isEmpty()) {
                int size = left.get(0);
                nodes.ask(0, "fill", Words.none().with("from", next).with("count", size - next));
                awaitSize(nodes, size);
                next = size;
                if (delays.count > 0) {
                    addDelays(nodes, size, next, subject, sheet);
                    next += delays.count;
                }
                if (bytes.count > 0) {
                    addBytes(nodes, size, next, subject, sheet);
                    next += bytes.count;
                }
                left.remove(0);
            }
        } catch (IllegalStateException unable) {
            sheet.note(subject.label() + ", set of " + left.get(0) + ": " + unable.getMessage());
            left.forEach(size -> never(size, subject, sheet));
        }
    }

    private void never(int size, Subject subject, Sheet sheet) {
        if (delays.count > 0) {
            sheet.add("B2 set of " + size, "visible ms, p50", subject.label(), Double.POSITIVE_INFINITY);
            sheet.add("B2 set of " + size, "visible ms, p99", subject.label(), Double.POSITIVE_INFINITY);
        }
        if (bytes.count > 0) {
            sheet.add("B3 set of " + size, "bytes an addition", subject.label(), Double.POSITIVE_INFINITY);
        }
    }

    private static void awaitSize(Replicas nodes, int size) throws IOException, InterruptedException {
        Words order = Words.none().with("count", size).with("limit", FILL_SECONDS);
        for (Words reached : nodes.askAll("reach", order)) {
            if (Double.isInfinite(reached.value("seconds"))) {
                throw new IllegalStateException("was not on all nodes within " + FILL_SECONDS + " s");
            }
        }
        Thread.sleep(CALM_MILLIS);
    }

    private void addDelays(Replicas nodes, int size, int from, Subject subject, Sheet sheet)
            throws IOException, InterruptedException {
        Words order = order(from, delays).with("limit", delays.count / delays.perSecond + SEE_SECONDS);
        for (int node = 1; node < NODES; node++) {
            nodes.say(node, "watch", order);
        }
        nodes.say(0, "write", order);
        List<Words> seen = new ArrayList<>();
        for (int node = 1; node < NODES; node++) {
            seen.add(nodes.answer(node));
        }
        double[] millis = Times.delays(nodes.answer(0), seen);
        sheet.add("B2 set of " + size, "visible ms, p50", subject.label(), Percentile.of(millis, 0.5));
        sheet.add("B2 set of " + size, "visible ms, p99", subject.label(), Percentile.of(millis, 0.99));
    }

    private void addBytes(Replicas nodes, int size, int from, Subject subject, Sheet sheet)
            throws IOException, InterruptedException {
        double before = nodes.bytes();
        nodes.ask(0, "write", order(from, bytes));
        awaitSize(nodes, from + bytes.count);
        sheet.add("B3 set of " + size, "bytes an addition", subject.label(), (nodes.bytes() - before) / bytes.count);
    }

    private static Words order(int from, Stream stream) {
        return Words.none()
                .with("from", from)
                .with("count", stream.count)
                .with("batch", 1)
                .with("rate", stream.perSecond);
    }
}
