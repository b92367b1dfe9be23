package dev.muster.workflows.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RankedSetTest {
    @Test
    void counts_like_a_tree_set() {
        RankedSet<Integer> set = new RankedSet<>(Comparator.<Integer>naturalOrder());
        NavigableSet<Integer> model = new TreeSet<>();
        SplittableRandom random = new SplittableRandom(1);

        for (int step = 0; step < 5000; step++) {
            int element = random.nextInt(300);
            if (model.add(element)) {
                set.add(element);
            } else {
                model.remove(element);
                set.remove(element);
            }
            int probe = random.nextInt(300);
            assertThat(set.countBefore(probe)).isEqualTo(model.headSet(probe).size());
        }
    }

    @Test
    void counts_in_a_long_queue_with_few_comparisons() {
        AtomicInteger comparisons = new AtomicInteger();
        RankedSet<Integer> set = new RankedSet<>((first, second) -> {
            comparisons.incrementAndGet();
            return first.compareTo(second);
        });
        for (int element = 0; element < PermitQueue.MAX_QUEUED; element++) {
            set.add(element);
        }
        comparisons.set(0);

        int count = set.countBefore(50_000);

        assertThat(count).isEqualTo(50_000);
        assertThat(comparisons).hasValueLessThan(60);
    }
}
