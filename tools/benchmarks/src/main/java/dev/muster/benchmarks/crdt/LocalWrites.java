package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.util.List;

/**
 * Writes a second that one node takes, without others: threads that add to one counter, and one that adds to sets.
 *
 * @param sizes of the set, ascending
 */
record LocalWrites(List<Integer> threads, List<Integer> sizes) implements Trial {
    private static final int WARM_UPS = 3;
    private static final int MILLIS = 500;
    /** How many elements are added at a time. */
    private static final int BATCH = 20_000;
    /** Elements added to another set before, so that the code is compiled when it is measured. */
    private static final int PRACTICE = 400_000;

    @Override
    public void run(Subject subject, Sheet sheet) throws IOException, InterruptedException {
        try (Replicas node = Replicas.start(subject, 1).join(1)) {
            for (int count : threads) {
                Words order = Words.none().with("threads", count).with("millis", MILLIS);
                Words found = Words.none();
                for (int time = 0; time <= WARM_UPS; time++) {
                    found = node.ask(0, "count", order);
                }
                sheet.add("B1 " + count + " threads", "million increments/s", subject.label(), million(found));
                sheet.add("B1 " + count + " threads", "CPU ns", subject.label(), found.value("cpu"));
            }
        }
        for (int size : sizes) {
            try (Replicas node = Replicas.start(subject, 1).join(1)) {
                node.ask(0, "fill", Words.none().with("from", 0).with("count", size));
                node.ask(0, "practise", Words.none().with("count", PRACTICE));
                Words found = node.ask(0, "add", Words.none().with("from", size).with("count", BATCH));
                sheet.add("B1 set of " + size, "million additions/s", subject.label(), million(found));
                sheet.add("B1 set of " + size, "CPU us", subject.label(), found.value("cpu") / 1e3);
            }
        }
    }

    private static double million(Words found) {
        return found.value("rate") / 1e6;
    }
}
