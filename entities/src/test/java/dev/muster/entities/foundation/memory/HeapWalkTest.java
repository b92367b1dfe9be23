package dev.muster.entities.foundation.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HeapWalkTest {
    private final SharedObjects shared = new SharedObjects();

    private record Holder(Object first, Object second) {}

    private long measure(String entityId, Object root) {
        HeapWalk walk = new HeapWalk(shared, entityId.hashCode());
        walk.addRoot(root);
        return walk.finish();
    }

    @Test
    void nested_collections_are_estimated_from_samples() {
        Map<Integer, List<byte[]>> nested = new HashMap<>();
        for (int key = 0; key < 1000; key++) {
            nested.put(
                    key, IntStream.range(0, 20).mapToObj(index -> new byte[484]).toList());
        }

        assertThat(measure("a", nested)).isCloseTo(10_000_000L, withinPercentage(10));
    }

    @Test
    void an_object_that_another_entity_has_too_is_left_out() {
        byte[] catalog = new byte[100_000];
        measure("a", new Holder(catalog, ""));

        assertThat(measure("a", new Holder(catalog, ""))).isGreaterThan(100_000);
        assertThat(measure("b", new Holder(catalog, new byte[10_000]))).isBetween(10_000L, 11_000L);
    }

    @Test
    void a_shared_collection_is_left_out_however_many_objects_precede_it() {
        Map<Integer, byte[]> prices =
                IntStream.range(0, 1000).boxed().collect(Collectors.toMap(key -> key, key -> new byte[100]));
        Supplier<Holder> cart = () -> new Holder(
                IntStream.range(0, 100).mapToObj(line -> new Holder("", "")).toList(),
                new Holder(new Holder(new Holder(prices, ""), ""), ""));
        measure("a", cart.get());

        assertThat(measure("b", cart.get())).isLessThan(20_000);
    }

    @Test
    void wide_text_and_the_entries_of_a_subclass_are_counted() {
        Map<String, String> cache = new LinkedHashMap<>() {};
        cache.put("key", "\u0416".repeat(10_000));

        assertThat(measure("a", List.of(cache))).isGreaterThan(20_000);
    }

    @Test
    @SuppressWarnings("JdkObsolete") // Applications still use it.
    void the_capacity_of_a_string_buffer_is_counted() {
        assertThat(measure("a", new StringBuffer(10_000).append("text"))).isBetween(10_000L, 11_000L);
    }

    @Test
    void a_cycle_counts_once() {
        List<Object> cycle = new ArrayList<>();
        cycle.add(new Holder(cycle, new byte[10_000]));

        assertThat(measure("a", cycle)).isBetween(10_000L, 11_000L);
    }

    @Test
    void a_collection_that_throws_does_not_end_the_walk() {
        List<Object> broken = Collections.unmodifiableList(new AbstractList<>() {
            @Override
            public Object get(int index) {
                throw new AssertionError("not loaded");
            }

            @Override
            public int size() {
                return 1;
            }
        });

        assertThat(measure("a", new Holder(broken, List.of(new byte[10_000])))).isGreaterThan(10_000);
    }
}
