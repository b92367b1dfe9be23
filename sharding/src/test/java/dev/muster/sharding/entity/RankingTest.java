package dev.muster.sharding.entity;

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

class RankingTest {
    private final Ranking<Nobody> ranking = new ByNumber();

    /** Sits anywhere. */
    private record Nobody() implements Resident {
        @Override
        public long lastUsedNanos() {
            return 0;
        }

        @Override
        public int uses() {
            return 0;
        }

        @Override
        public boolean isSettled() {
            return true;
        }
    }

    private static final class ByNumber extends Ranking<Nobody> {
        @Override
        int positionOf(EvictionEntry<Nobody> entry) {
            return entry.positionByUse;
        }

        @Override
        void place(EvictionEntry<Nobody> entry, int position) {
            entry.positionByUse = position;
        }
    }

    @Test
    void the_least_is_first_whatever_comes_and_goes() {
        for (int seed = 0; seed < 200; seed++) {
            RandomGenerator random = new Random(seed);
            Ranking<Nobody> heap = new ByNumber();
            Map<EvictionEntry<Nobody>, Long> keys = new HashMap<>();
            List<EvictionEntry<Nobody>> entries = new ArrayList<>();
            Comparator<EvictionEntry<Nobody>> order =
                    Comparator.<EvictionEntry<Nobody>>comparingLong(keys::get).thenComparingLong(entry -> entry.number);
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
    void instants_around_the_wrap_of_the_clock_are_in_order() {
        EvictionEntry<Nobody> before = new EvictionEntry<>(new Nobody(), 1);
        EvictionEntry<Nobody> after = new EvictionEntry<>(new Nobody(), 2);
        ranking.add(after, Long.MIN_VALUE + 5);
        ranking.add(before, Long.MAX_VALUE - 5);

        assertThat(ranking.first()).isSameAs(before);
    }

    @Test
    void an_eviction_entry_that_is_not_there_cannot_be_taken_out() {
        ranking.add(new EvictionEntry<>(new Nobody(), 1), 0);

        assertThatThrownBy(() -> ranking.remove(new EvictionEntry<>(new Nobody(), 2)))
                .isInstanceOf(AssertionError.class);
    }
}
