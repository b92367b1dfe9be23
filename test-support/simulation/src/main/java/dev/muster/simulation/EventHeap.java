package dev.muster.simulation;

import java.util.Arrays;

/**
 * A 4-ary min-heap of events, ordered by due time and then by insertion order. The keys are kept in separate arrays,
 * because comparing event objects would spend most of the time on cache misses.
 */
final class EventHeap {
    private static final int ARITY = 4;

    private long[] times = new long[64];
    private long[] sequences = new long[64];
    private ScheduledEvent[] events = new ScheduledEvent[64];
    private int size;

    boolean isEmpty() {
        return size == 0;
    }

    /** Returns the due time of the next event. The heap must not be empty. */
    long earliestDueTimeNanos() {
        return times[0];
    }

    void add(ScheduledEvent event) {
        if (size == events.length) {
            times = Arrays.copyOf(times, 2 * size);
            sequences = Arrays.copyOf(sequences, 2 * size);
            events = Arrays.copyOf(events, 2 * size);
        }
        siftUp(size++, event);
    }

    /** Removes and returns the next event. The heap must not be empty. */
    ScheduledEvent removeEarliest() {
        ScheduledEvent first = events[0];
        ScheduledEvent last = events[--size];
        events[size] = null;
        if (size > 0) {
            siftDown(last);
        }
        return first;
    }

    private void siftUp(int from, ScheduledEvent event) {
        int index = from;
        while (index > 0) {
            int parent = (index - 1) / ARITY;
            if (!isDueBeforeEntry(event.atNanos, event.sequence, parent)) {
                break;
            }
            copyEntry(parent, index);
            index = parent;
        }
        put(index, event);
    }

    private void siftDown(ScheduledEvent event) {
        int index = 0;
        for (int child = 1; child < size; child = ARITY * index + 1) {
            int minChild = child;
            int end = Math.min(child + ARITY, size);
            for (int other = child + 1; other < end; other++) {
                if (isDueBeforeEntry(times[other], sequences[other], minChild)) {
                    minChild = other;
                }
            }
            if (isDueBeforeEntry(event.atNanos, event.sequence, minChild)) {
                break;
            }
            copyEntry(minChild, index);
            index = minChild;
        }
        put(index, event);
    }

    private boolean isDueBeforeEntry(long timeNanos, long sequence, int index) {
        return timeNanos != times[index] ? timeNanos < times[index] : sequence < sequences[index];
    }

    private void copyEntry(int from, int to) {
        times[to] = times[from];
        sequences[to] = sequences[from];
        events[to] = events[from];
    }

    private void put(int index, ScheduledEvent event) {
        times[index] = event.atNanos;
        sequences[index] = event.sequence;
        events[index] = event;
    }
}
