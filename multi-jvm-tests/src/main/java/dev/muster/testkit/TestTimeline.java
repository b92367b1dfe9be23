package dev.muster.testkit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;

/**
 * Merges the output of nodes, their events and the kit's actions into one chronological log of a test. Thread safe.
 *
 * <p>It keeps the last {@link #MAX_OUTPUT_LINES} lines of output and the last {@link #MAX_EVENTS_AND_ACTIONS} other
 * entries. The header of the text reports how many were dropped.
 */
final class TestTimeline {
    static final int MAX_OUTPUT_LINES = 50_000;
    static final int MAX_EVENTS_AND_ACTIONS = 20_000;
    /** The source name used for the kit's own actions. */
    static final String KIT_SOURCE = "kit";

    private static final Comparator<Entry> ORDER = (first, second) -> Long.signum(first.nanos() - second.nanos());

    private final long beginNanos;
    private final Deque<Entry> output = new ArrayDeque<>();
    private final Deque<Entry> eventsAndActions = new ArrayDeque<>();
    private long droppedLines;

    /**
     * One line of the timeline.
     *
     * @param source a node's name, or {@link #KIT_SOURCE}
     */
    record Entry(long nanos, String source, String text) {}

    /** Creates a timeline whose times are shown relative to {@code beginNanos}. */
    TestTimeline(long beginNanos) {
        this.beginNanos = beginNanos;
    }

    synchronized void addOutput(String node, long nanos, String text) {
        add(output, MAX_OUTPUT_LINES, new Entry(nanos, node, text));
    }

    synchronized void addEvent(ClusterEvent event) {
        add(eventsAndActions, MAX_EVENTS_AND_ACTIONS, new Entry(event.nanos(), event.node(), "* " + event.value()));
    }

    /** Adds an action of the kit or a note from the test. */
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

    /** Returns all lines in chronological order. The sort is stable. */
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
