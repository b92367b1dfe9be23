package dev.muster.sharding.entity;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Eviction entries ordered by a number each, the lowest first: a binary heap (Williams 1964) in which each entry knows its position, so that any of
 * them can be removed. The numbers are in an array of their own, so that finding a place touches few entries. Numbers are compared by difference:
 * they may be instants of a clock that wraps. Of entries with equal numbers, the one that was used first comes first.
 *
 * <p>Grows as needed and never shrinks.
 */
abstract class EvictionHeap<T extends Evictable> {
    private static final int INITIAL_CAPACITY = 16;

    private long[] keys = new long[INITIAL_CAPACITY];
    private final List<EvictionEntry<T>> entries = new ArrayList<>(INITIAL_CAPACITY);

    /** Where an eviction entry is in this ranking. */
    abstract int positionOf(EvictionEntry<T> entry);

    /** Notes where an eviction entry is in this ranking. */
    abstract void setPosition(EvictionEntry<T> entry, int position);

    int size() {
        return entries.size();
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    EvictionEntry<T> first() {
        return entries.get(0);
    }

    List<EvictionEntry<T>> toList() {
        return List.copyOf(entries);
    }

    void add(EvictionEntry<T> entry, long key) {
        int position = entries.size();
        if (position == keys.length) {
            keys = Arrays.copyOf(keys, position + (position >> 1));
        }
        entries.add(entry);
        siftUp(position, entry, key);
    }

    void remove(EvictionEntry<T> entry) {
        int position = positionOf(entry);
        if (position >= entries.size() || entries.get(position) != entry) {
            throw new AssertionError("an eviction entry is not at its position " + position + " of " + entries.size());
        }
        long key = keys[entries.size() - 1];
        EvictionEntry<T> last = entries.remove(entries.size() - 1);
        if (last != entry) {
            int parent = (position - 1) >> 1;
            if (position > 0 && isBefore(last, key, parent)) {
                siftUp(position, last, key);
            } else {
                siftDown(position, last, key);
            }
        }
    }

    private void siftUp(int from, EvictionEntry<T> entry, long key) {
        int position = from;
        while (position > 0 && isBefore(entry, key, (position - 1) >> 1)) {
            int parent = (position - 1) >> 1;
            setAt(position, entries.get(parent), keys[parent]);
            position = parent;
        }
        setAt(position, entry, key);
    }

    private void siftDown(int from, EvictionEntry<T> entry, long key) {
        int position = from;
        for (int child = smallerChildIndex(position);
                child > 0 && !isBefore(entry, key, child);
                child = smallerChildIndex(position)) {
            setAt(position, entries.get(child), keys[child]);
            position = child;
        }
        setAt(position, entry, key);
    }

    /** The child that comes first; 0 without children. */
    private int smallerChildIndex(int position) {
        int left = 2 * position + 1;
        if (left >= entries.size()) {
            return 0;
        }
        int right = left + 1;
        return right < entries.size() && isBefore(entries.get(right), keys[right], left) ? right : left;
    }

    private boolean isBefore(EvictionEntry<T> entry, long key, int position) {
        long difference = key - keys[position];
        return difference == 0 ? entry.compareByLastUse(entries.get(position)) < 0 : difference < 0;
    }

    private void setAt(int position, EvictionEntry<T> entry, long key) {
        keys[position] = key;
        entries.set(position, entry);
        setPosition(entry, position);
    }
}
