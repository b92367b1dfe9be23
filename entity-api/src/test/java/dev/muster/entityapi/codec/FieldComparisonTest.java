package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class FieldComparisonTest {
    private static final Duration LIMIT = Duration.ofSeconds(20);

    static final class Station {
        final List<Station> neighbors = new ArrayList<>();
        int number;
    }

    record Key(int number) {}

    @Test
    void objects_that_refer_to_each_other_are_not_compared_once_for_each_path() {
        assertTimeoutPreemptively(
                LIMIT,
                () -> assertThat(FieldComparison.isSame(network(), network())).isTrue());
    }

    @Test
    void a_difference_among_objects_that_refer_to_each_other_is_found() {
        Station changed = network();
        changed.neighbors.get(7).number = -1;

        assertTimeoutPreemptively(
                LIMIT,
                () -> assertThat(FieldComparison.isSame(network(), changed)).isFalse());
    }

    @Test
    void large_sets_and_maps_in_another_order_do_not_take_quadratic_time() {
        Map<Key, Integer> first = shuffled(1);
        Map<Key, Integer> second = shuffled(2);

        assertTimeoutPreemptively(LIMIT, () -> {
            assertThat(FieldComparison.isSame(first, second)).isTrue();
            assertThat(FieldComparison.isSame(first.keySet(), second.keySet())).isTrue();
        });
    }

    private static Station network() {
        List<Station> all =
                IntStream.range(0, 15).mapToObj(number -> new Station()).toList();
        for (int number = 0; number < all.size(); number++) {
            all.get(number).number = number;
            all.get(number).neighbors.addAll(all);
        }
        return all.get(0);
    }

    private static Map<Key, Integer> shuffled(long seed) {
        List<Integer> numbers =
                new ArrayList<>(IntStream.range(0, 50_000).boxed().toList());
        Collections.shuffle(numbers, new Random(seed));
        Map<Key, Integer> map = new LinkedHashMap<>();
        numbers.forEach(number -> map.put(new Key(number), number));
        return map;
    }
}
