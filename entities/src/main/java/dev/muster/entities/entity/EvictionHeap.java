package dev.muster.entities.entity;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A binary min-heap (Williams 1964) of eviction entries, each with a numeric key. Every entry stores its position, so
 * any entry can be removed efficiently. The keys are in a separate array, so that sifting touches few entries. They are
 * compared by difference, because they may be readings of a clock that wraps around. Among equal keys, the least
 * recently used entry comes first.
 *
 * <p>The heap grows as needed and never shrinks.
 */
abstract class EvictionHeap<T extends Evictable> {
    private static final int INITIAL_CAPACITY = 16;

    private long[] keys = new long[INITIAL_CAPACITY];
    private final List<EvictionEntry<T>> entries = new ArrayList<>(INITIAL_CAPACITY);

    /** Returns the entry's index in this heap. */
    abstract int positionOf(EvictionEntry<T> entry);

    /** Stores the entry's index in this heap on the entry. */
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

    EvictionEntry<T> get(int position) {
        return entries.get(position);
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

    /** Returns the index of the smaller child, or 0 if there are no children. */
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
