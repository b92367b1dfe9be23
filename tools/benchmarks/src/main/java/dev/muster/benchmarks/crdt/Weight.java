package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.util.List;

/** What an element of a set takes in the heap of a node that got it from another, beside the element itself. */
record Weight(List<Integer> sizes) implements Trial {
    /** Smaller sets do not outweigh what else comes and goes in a heap. */
    static final int LEAST = 1_000_000;

    private static final int LIMIT_SECONDS = 120;
    private static final int CALM_MILLIS = 3000;

    @Override
    public void run(Subject subject, Sheet sheet) throws IOException, InterruptedException {
        for (int size : sizes) {
            double bytes = Double.POSITIVE_INFINITY;
            try (Replicas nodes = Replicas.start(subject, 2).join(2)) {
                double before = nodes.ask(1, "weigh", Words.none()).value("bytes");
                nodes.ask(0, "fill", Words.none().with("from", 0).with("count", size));
                Words order = Words.none().with("count", size).with("limit", LIMIT_SECONDS);
                if (Double.isFinite(nodes.ask(1, "reach", order).value("seconds"))) {
                    Thread.sleep(CALM_MILLIS);
                    Words after = nodes.ask(1, "weigh", Words.none());
                    bytes = (after.value("bytes") - before) / size - after.value("element");
                }
            } catch (IllegalStateException unable) {
                sheet.note(subject.label() + ", set of " + size + ": " + unable.getMessage());
            }
            sheet.add("B7 set of " + size, "bytes beside an element", subject.label(), bytes);
        }
    }
}
