package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class EvictionHeapTest {
    private final EvictionHeap<Nobody> heap = new ByNumber();

    /** A placeholder entity. Its usage does not affect its position in the heap. */
    private record Nobody() implements Evictable {
        @Override
        public long lastUsedNanos() {
            return 0;
        }

        @Override
        public int uses() {
            return 0;
        }

        @Override
        public boolean isEvictable() {
            return true;
        }
    }

    private static final class ByNumber extends EvictionHeap<Nobody> {
        @Override
        int positionOf(EvictionEntry<Nobody> entry) {
            return entry.positionByUse;
        }

        @Override
        void setPosition(EvictionEntry<Nobody> entry, int position) {
            entry.positionByUse = position;
        }
    }

    @Test
    void the_smallest_key_is_first_after_any_insertions_and_removals() {
        for (int seed = 0; seed < 200; seed++) {
            RandomGenerator random = new Random(seed);
            EvictionHeap<Nobody> heap = new ByNumber();
            Map<EvictionEntry<Nobody>, Long> keys = new HashMap<>();
            List<EvictionEntry<Nobody>> entries = new ArrayList<>();
            Comparator<EvictionEntry<Nobody>> order = Comparator.<EvictionEntry<Nobody>>comparingLong(keys::get)
                    .thenComparingLong(entry -> entry.arrivalOrder);
            for (int step = 0; step < 400; step++) {
                if (entries.isEmpty() || random.nextInt(3) > 0) {
                    EvictionEntry<Nobody> entry = new EvictionEntry<>(new Nobody(), step);
                    keys.put(entry, (long) random.nextInt(30));
                    entries.add(entry);
                    heap.add(entry, keys.get(entry));
                } else {
                    heap.remove(entries.remove(random.nextInt(entries.size())));
                }

                assertThat(heap.size()).as("seed %d, step %d", seed, step).isEqualTo(entries.size());
                if (!entries.isEmpty()) {
                    assertThat(heap.first())
                            .as("seed %d, step %d", seed, step)
                            .isSameAs(entries.stream().min(order).orElseThrow());
                }
            }
        }
    }

    @Test
    void orders_timestamps_across_clock_wraparound() {
        EvictionEntry<Nobody> before = new EvictionEntry<>(new Nobody(), 1);
        EvictionEntry<Nobody> after = new EvictionEntry<>(new Nobody(), 2);
        heap.add(after, Long.MIN_VALUE + 5);
        heap.add(before, Long.MAX_VALUE - 5);

        assertThat(heap.first()).isSameAs(before);
    }

    @Test
    void removing_an_absent_entry_fails() {
        heap.add(new EvictionEntry<>(new Nobody(), 1), 0);

        assertThatThrownBy(() -> heap.remove(new EvictionEntry<>(new Nobody(), 2)))
                .isInstanceOf(AssertionError.class);
    }
}
