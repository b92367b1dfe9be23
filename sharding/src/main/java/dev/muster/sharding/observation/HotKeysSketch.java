package dev.muster.sharding.observation;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.HotEntity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The most frequent ids of a stream in bounded memory: Space-Saving (Metwally, Agrawal and El Abbadi 2005) with the minimum in a
 * heap, and counters that decay. An id that is not known takes over the smallest counter and its count, which is then its
 * possible error.
 *
 * <p>With n counters, of everything that was recorded (decayed): every id with more than 1/n of it is known; no count is too low,
 * and none is too high by more than 1/n of it (their theorems 1 and 2, lemma 3, which hold for weights, too). A count-min sketch
 * with a heap needs about e times the counters, several rows of them and the heap of ids beside, for the same error and that
 * only with high probability.
 *
 * <p>Not thread safe.
 */
@Pure
public final class HotKeysSketch {
    private final Counter[] heap;
    private final Map<String, Counter> byId;
    private final ForwardDecay decay;
    private int size;

    /** With {@code counterCount} counters, 1 or more; after {@code halfLife} without messages a rate has halved. */
    public HotKeysSketch(int counterCount, Duration halfLife, long nowNanos) {
        if (counterCount < 1) {
            throw new IllegalArgumentException("counters must be at least 1, was " + counterCount);
        }
        heap = new Counter[counterCount];
        byId = new HashMap<>(2 * counterCount);
        decay = new ForwardDecay(halfLife, nowNanos);
    }

    /** Counts {@code messageCount} for the entity {@code id}. */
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

    /** What is known now. */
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
