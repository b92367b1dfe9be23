package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.process.Words;
import java.io.IOException;
import java.util.List;

/**
 * Many counters on one node: how soon a second has them all, what both send while nothing changes, and what it takes to find the few
 * that changed while they were cut off from each other.
 *
 * @param counts how many counters, ascending; each has a cluster of its own
 * @param idleSeconds how long nothing changes
 */
record Keys(List<Integer> counts, int idleSeconds) implements Trial {
    private static final int CHANGED = 10;
    private static final int LIMIT_SECONDS = 120;
    private static final int CUT_MILLIS = 3000;

    @Override
    public void run(Subject subject, Sheet sheet) throws IOException, InterruptedException {
        for (int count : counts) {
            try (Replicas nodes = Replicas.start(subject, 2).join(1)) {
                nodes.ask(0, "touch", Words.none().with("count", count));
                join(nodes, count, subject, sheet);
                idle(nodes, count, subject, sheet);
                heal(nodes, count, subject, sheet);
            } catch (IllegalStateException unable) {
                sheet.note(subject.label() + ", " + count + " keys: " + unable.getMessage());
            }
        }
    }

    private static void join(Replicas nodes, int count, Subject subject, Sheet sheet)
            throws IOException, InterruptedException {
        nodes.join(2);
        double seconds = nodes.ask(1, "find", Words.none().with("count", count).with("limit", LIMIT_SECONDS))
                .value("seconds");
        sheet.add("B5 " + count + " keys", "seconds until a new node has all", subject.label(), seconds);
        if (Double.isInfinite(seconds)) {
            throw new IllegalStateException("were not on a new node within " + LIMIT_SECONDS + " s");
        }
    }

    private void idle(Replicas nodes, int count, Subject subject, Sheet sheet)
            throws IOException, InterruptedException {
        Thread.sleep(CUT_MILLIS);
        double before = nodes.bytes();
        Thread.sleep(idleSeconds * 1000L);
        double rate = (nodes.bytes() - before) / idleSeconds;
        sheet.add("B5 " + count + " keys", "kB/s when idle", subject.label(), rate / 1e3);
    }

    private static void heal(Replicas nodes, int count, Subject subject, Sheet sheet)
            throws IOException, InterruptedException {
        nodes.link("cut");
        nodes.ask(0, "touch", Words.none().with("count", CHANGED));
        Thread.sleep(CUT_MILLIS);
        double before = nodes.bytes();
        nodes.link("heal");
        Words order = Words.none().with("count", CHANGED).with("value", 2).with("limit", LIMIT_SECONDS);
        double seconds = nodes.ask(1, "agree", order).value("seconds");
        String cell = "B6 " + CHANGED + " of " + count + " keys";
        sheet.add(cell, "seconds to heal", subject.label(), seconds);
        sheet.add(cell, "kB to heal", subject.label(), (nodes.bytes() - before) / 1e3);
    }
}
