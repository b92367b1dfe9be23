package dev.muster.entities.foundation.observation;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.HotEntity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Estimates the most frequent ids in a stream using bounded memory. This is the Space-Saving algorithm (Metwally,
 * Agrawal and El Abbadi 2005), with a min-heap of exponentially decaying counters. An untracked id takes over the
 * smallest counter and inherits its count, which becomes the id's maximum error.
 *
 * <p>With n counters and a decayed total of N messages, every id with more than N/n messages is tracked, no count is
 * too low, and no count is too high by more than N/n (theorems 1 and 2 and lemma 3 of the paper, which also hold for
 * weighted events). For the same error, a count-min sketch would need about e times as many counters in each of several
 * rows, plus a heap of ids, and its bound would hold only with high probability.
 *
 * <p>Not thread safe.
 */
@Pure
public final class HotKeysSketch {
    private final Counter[] heap;
    private final Map<String, Counter> byId;
    private final ForwardDecay decay;
    private int size;

    /** Creates a sketch with at least one counter. An id's rate halves after each {@code halfLife} without messages. */
    public HotKeysSketch(int counterCount, Duration halfLife, long nowNanos) {
        if (counterCount < 1) {
            throw new IllegalArgumentException("counters must be at least 1, was " + counterCount);
        }
        heap = new Counter[counterCount];
        byId = new HashMap<>(2 * counterCount);
        decay = new ForwardDecay(halfLife, nowNanos);
    }

    /** Records a number of messages to an entity. */
    public void record(String id, long messageCount, long nowNanos) {
        applyDecay(nowNanos);
        Counter counter = byId.get(id);
        if (counter == null) {
            counter = allocateOrRecycleCounter(id);
            byId.put(id, counter);
        }
        counter.count += messageCount * decay.currentWeight();
        siftDown(counter);
    }

    /** Returns the current message rates of the tracked entities. */
    public HotKeysSummary summarize(long nowNanos) {
        applyDecay(nowNanos);
        double scale = decay.ratePerSecondFactor();
        List<HotEntity> hottest = new ArrayList<>(size);
        for (int heapIndex = 0; heapIndex < size; heapIndex++) {
            double rate = heap[heapIndex].count * scale;
            hottest.add(new HotEntity(heap[heapIndex].id, rate, Math.min(rate, heap[heapIndex].error * scale)));
        }
        return new HotKeysSummary(hottest, size < heap.length ? 0 : heap[0].count * scale);
    }

    private Counter allocateOrRecycleCounter(String id) {
        if (size < heap.length) {
            Counter added = new Counter(id, size);
            heap[size++] = added;
            siftUp(added);
            return added;
        }
        Counter smallest = heap[0];
        byId.remove(smallest.id);
        smallest.id = id;
        smallest.error = smallest.count;
        return smallest;
    }

    private void applyDecay(long nowNanos) {
        double factor = decay.advanceTo(nowNanos);
        for (int heapIndex = 0; factor != 1 && heapIndex < size; heapIndex++) {
            heap[heapIndex].count *= factor;
            heap[heapIndex].error *= factor;
        }
    }

    private void siftUp(Counter counter) {
        int heapIndex = counter.heapIndex;
        while (heapIndex > 0 && heap[(heapIndex - 1) / 2].count > counter.count) {
            placeInHeap(heap[(heapIndex - 1) / 2], heapIndex);
            heapIndex = (heapIndex - 1) / 2;
        }
        placeInHeap(counter, heapIndex);
    }

    private void siftDown(Counter counter) {
        int heapIndex = counter.heapIndex;
        while (2 * heapIndex + 1 < size) {
            int child = 2 * heapIndex + 1;
            if (child + 1 < size && heap[child + 1].count < heap[child].count) {
                child++;
            }
            if (heap[child].count >= counter.count) {
                break;
            }
            placeInHeap(heap[child], heapIndex);
            heapIndex = child;
        }
        placeInHeap(counter, heapIndex);
    }

    private void placeInHeap(Counter counter, int heapIndex) {
        heap[heapIndex] = counter;
        counter.heapIndex = heapIndex;
    }

    private static final class Counter {
        private String id;
        private int heapIndex;
        private double count;
        private double error;

        Counter(String id, int heapIndex) {
            this.id = id;
            this.heapIndex = heapIndex;
        }
    }
}
