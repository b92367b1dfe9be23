package dev.muster.simulation;

import java.util.Arrays;

/**
 * Events in order of time and then of asking: a heap with four children a node, its keys in arrays of their own, since a
 * queue of objects spends its time on cache misses in comparisons.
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

    /** When the next is due; only when there is one. */
    long nextNanos() {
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

    /** Takes the next; only when there is one. */
    ScheduledEvent remove() {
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
            if (!isBefore(event.atNanos, event.sequence, parent)) {
                break;
            }
            move(parent, index);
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
                if (isBefore(times[other], sequences[other], minChild)) {
                    minChild = other;
                }
            }
            if (isBefore(event.atNanos, event.sequence, minChild)) {
                break;
            }
            move(minChild, index);
            index = minChild;
        }
        put(index, event);
    }

    private boolean isBefore(long timeNanos, long sequence, int index) {
        return timeNanos != times[index] ? timeNanos < times[index] : sequence < sequences[index];
    }

    private void move(int from, int to) {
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
