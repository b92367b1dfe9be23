package dev.muster.sharding.foundation.codec;

import java.lang.reflect.Array;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares a value with what a constructor has made of it. It is more lenient than {@code equals}, because a
 * constructor may copy arrays and change the class of a collection.
 */
enum ContentEquality {
    /** The order of lists and arrays is part of their content. */
    ORDERED,
    UNORDERED;

    boolean test(@Nullable Object before, @Nullable Object after) {
        if (Objects.deepEquals(after, before)) { // The original may have a comparator that is not stored.
            return true;
        } else if (before instanceof Collection<?> first && after instanceof Collection<?> second) {
            boolean ignoresOrder = this == UNORDERED || first instanceof Set || second instanceof Set;
            return first.size() == second.size()
                    && (hasSameSequence(first, second) || (ignoresOrder && hasSameElements(first, second)));
        } else if (before instanceof Map<?, ?> first && after instanceof Map<?, ?> second) {
            return first.size() == second.size()
                    && first.entrySet().stream().allMatch(entry -> test(entry.getValue(), second.get(entry.getKey())));
        } else if (before instanceof Object[] first && after instanceof Object[] second) {
            return test(Arrays.asList(first), Arrays.asList(second));
        } else if (before instanceof Optional<?> first && after instanceof Optional<?> second) {
            return test(first.orElse(null), second.orElse(null));
        } else if (before == null || after == null || before.getClass() != after.getClass()) {
            return false;
        } else if (before.getClass().isArray()) {
            return this == UNORDERED && test(elementsOf(before), elementsOf(after));
        } else if (KotlinValueClass.isValueClass(before.getClass())) {
            KotlinValueClass valueClass = KotlinValueClass.of(before.getClass());
            return test(valueClass.unwrap(before), valueClass.unwrap(after));
        }
        return Component.isRecordLike(before.getClass())
                && Component.listOf(before.getClass()).stream()
                        .allMatch(component -> test(component.readValue(before), component.readValue(after)));
    }

    private static List<Object> elementsOf(Object primitiveArray) {
        return IntStream.range(0, Array.getLength(primitiveArray))
                .mapToObj(index -> Array.get(primitiveArray, index))
                .toList();
    }

    private boolean hasSameSequence(Collection<?> before, Collection<?> after) {
        Iterator<?> others = after.iterator();
        return before.stream().allMatch(element -> test(element, others.next()));
    }

    private boolean hasSameElements(Collection<?> before, Collection<?> after) {
        Map<@Nullable Object, Integer> unmatched = new HashMap<>();
        after.forEach(element -> unmatched.merge(element, 1, Integer::sum));
        for (Object element : before) {
            Object match = element;
            if (!unmatched.containsKey(element)) {
                Optional<?> similar = unmatched.keySet().stream()
                        .filter(other -> other != null && test(element, other))
                        .findFirst();
                if (similar.isEmpty()) {
                    return false;
                }
                match = similar.get();
            }
            unmatched.computeIfPresent(match, (any, count) -> count == 1 ? null : count - 1);
        }
        return true;
    }
}
