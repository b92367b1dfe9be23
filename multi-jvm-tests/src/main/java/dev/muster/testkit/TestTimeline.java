package dev.muster.testkit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;

/**
 * What happened in one test, in the order of the test's clock: output of nodes, events, and what the kit did. Thread safe.
 *
 * <p>Of the output it keeps the last {@link #MAX_OUTPUT_LINES} lines, of the rest the last {@link #MAX_EVENTS_AND_ACTIONS}; the beginning of
 * the text tells how many are left out.
 */
final class TestTimeline {
    static final int MAX_OUTPUT_LINES = 50_000;
    static final int MAX_EVENTS_AND_ACTIONS = 20_000;
    /** As the source of what the kit did. */
    static final String KIT_SOURCE = "kit";

    private static final Comparator<Entry> ORDER = (first, second) -> Long.signum(first.nanos() - second.nanos());

    private final long beginNanos;
    private final Deque<Entry> output = new ArrayDeque<>();
    private final Deque<Entry> eventsAndActions = new ArrayDeque<>();
    private long droppedLines;

    /**
     * One line.
     *
     * @param nanos when
     * @param source a node's name, or {@link #KIT_SOURCE}
     */
    record Entry(long nanos, String source, String text) {}

    /** A timeline whose times count from {@code beginNanos}. */
    TestTimeline(long beginNanos) {
        this.beginNanos = beginNanos;
    }

    /** A node printed a line. */
    synchronized void addOutput(String node, long nanos, String text) {
        add(output, MAX_OUTPUT_LINES, new Entry(nanos, node, text));
    }

    /** A node pushed an event. */
    synchronized void addEvent(ClusterEvent event) {
        add(eventsAndActions, MAX_EVENTS_AND_ACTIONS, new Entry(event.nanos(), event.node(), "* " + event.value()));
    }

    /** The kit did something, or the test has a note to make. */
    synchronized void addAction(long nanos, String text) {
        add(eventsAndActions, MAX_EVENTS_AND_ACTIONS, new Entry(nanos, KIT_SOURCE, "> " + text));
    }

    private void add(Deque<Entry> entries, int capacity, Entry entry) {
        if (entries.size() == capacity) {
            entries.removeFirst();
            droppedLines++;
        }
        entries.addLast(entry);
    }

    /** All lines, by time; those of one instant in the order in which they came. */
    synchronized String text() {
        List<Entry> all = new ArrayList<>(eventsAndActions);
        all.addAll(output);
        all.sort(ORDER);
        StringBuilder text =
                new StringBuilder("# seconds since the cluster started; > marks an action of the kit, * an event "
                        + "pushed by a node; other lines are node output\n");
        if (droppedLines > 0) {
            text.append("# ").append(droppedLines).append(" earlier lines are left out\n");
        }
        all.forEach(entry -> text.append(formatLine(entry)).append('\n'));
        return text.toString();
    }

    private String formatLine(Entry entry) {
        double seconds = (entry.nanos() - beginNanos) / 1e9;
        return String.format(Locale.ROOT, "%9.3f %-4s %s", seconds, entry.source(), entry.text());
    }
}
