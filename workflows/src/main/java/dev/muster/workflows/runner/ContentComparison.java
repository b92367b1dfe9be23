package dev.muster.workflows.runner;

import dev.muster.entityapi.codec.RecordValues;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a change of the plan has changed what a user function returns.
 *
 * <p>Results are compared by content, because the {@code equals} of a record compares arrays by identity and may ignore
 * components. The function may be random, so a part counts as changed only if it has one value in all evaluations of
 * the old plan, and that value in none of the new plan. If an unchanged function returns a value with probability p,
 * that happens with probability (p(1 - p))^16. Over all values, this is less than one in a billion.
 *
 * @param before a copy of the old plan
 * @param beforeAgain another copy of it
 */
record ContentComparison<P>(P before, P after, P beforeAgain) {
    private static final int EVALUATIONS_PER_PLAN = 16;

    /** Runs the function three times, or more often to confirm a difference. Throws whatever it throws. */
    boolean isChanged(Function<P, ?> function) {
        List<@Nullable Object> oldResults = new ArrayList<>();
        List<@Nullable Object> newResults = new ArrayList<>();
        // The old plan comes first and last, so a clock that ticks in between also makes the old results differ.
        oldResults.add(contentOf(function.apply(before)));
        newResults.add(contentOf(function.apply(after)));
        oldResults.add(contentOf(function.apply(beforeAgain)));
        if (!differs(oldResults, newResults)) {
            return false;
        }
        // Alternating the plans would keep in step with a function that alternates between two values.
        while (newResults.size() < EVALUATIONS_PER_PLAN) {
            newResults.add(contentOf(function.apply(after)));
        }
        while (oldResults.size() < EVALUATIONS_PER_PLAN) {
            oldResults.add(contentOf(function.apply(beforeAgain)));
        }
        return differs(oldResults, newResults);
    }

    private static boolean differs(List<@Nullable Object> oldResults, List<@Nullable Object> newResults) {
        Object shape = shapeOf(oldResults.get(0));
        Predicate<@Nullable Object> hasShape = result -> Objects.equals(shape, shapeOf(result));
        if (!oldResults.stream().allMatch(hasShape)) {
            return false;
        }
        if (newResults.stream().noneMatch(hasShape)) {
            return true;
        }
        return shape instanceof Keys keys
                && newResults.stream().allMatch(hasShape)
                && keys.all().stream().anyMatch(key -> differs(partsAt(key, oldResults), partsAt(key, newResults)));
    }

    private record Keys(Set<?> all) {}

    private static @Nullable Object shapeOf(@Nullable Object content) {
        return content instanceof Map<?, ?> parts ? new Keys(parts.keySet()) : content;
    }

    private static List<@Nullable Object> partsAt(@Nullable Object key, List<@Nullable Object> contents) {
        List<@Nullable Object> parts = new ArrayList<>();
        contents.forEach(content -> parts.add(((Map<?, ?>) Objects.requireNonNull(content)).get(key)));
        return parts;
    }

    /** Converts a value into nested sets and maps. The parts of a sequence or a record are keyed by position. */
    private static @Nullable Object contentOf(@Nullable Object value) {
        if (value == null) {
            return null;
        } else if (value instanceof StepAction.Ask ask) { // Its encoding gives the elements of a set an order.
            return contentOf(List.of(ask.to(), ask.request()));
        } else if (value instanceof Optional<?> optional) {
            return contentOf(optional.stream().toList());
        } else if (value instanceof Map<?, ?> map) {
            Map<@Nullable Object, @Nullable Object> entries = new HashMap<>();
            map.forEach((key, element) -> entries.put(contentOf(key), contentOf(element)));
            return entries;
        }
        Object converted = RecordValues.findConverted(value);
        if (converted != null) {
            return contentOf(converted);
        }
        List<@Nullable Object> parts = new ArrayList<>();
        if (value instanceof Collection<?> elements) {
            elements.forEach(element -> parts.add(contentOf(element)));
        } else if (value instanceof Map.Entry<?, ?> entry) {
            parts.add(contentOf(entry.getKey()));
            parts.add(contentOf(entry.getValue()));
        } else if (value instanceof byte[] bytes) {
            return ByteBuffer.wrap(bytes);
        } else if (value.getClass().isArray()) {
            IntStream.range(0, Array.getLength(value)).forEach(index -> parts.add(contentOf(Array.get(value, index))));
        } else if (RecordValues.isRecordLike(value)) {
            parts.add(value.getClass());
            RecordValues.of(value).forEach(component -> parts.add(contentOf(component)));
        } else {
            return value;
        }
        if (value instanceof Set<?>) {
            return new HashSet<>(parts);
        }
        Map<Integer, @Nullable Object> byPosition = new HashMap<>();
        parts.forEach(part -> byPosition.put(byPosition.size(), part));
        return byPosition;
    }
}
