package dev.muster.sharding.workflow;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.RecordValues;
import dev.muster.sharding.codec.WireCodec;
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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a change of the plan has changed what a user function returns.
 *
 * <p>Results are compared by content, because the {@code equals} of a record compares arrays by identity and may ignore
 * components. A part that differs between two copies of the old plan, such as a random id, is left out.
 *
 * @param before a copy of the old plan
 * @param beforeAgain another copy of it
 */
record ContentComparison<P>(P before, P after, P beforeAgain) {
    /** Runs the function three times, and throws whatever it throws. */
    boolean isChanged(Function<P, ?> function) {
        // In this order, a clock that ticks during the comparison also makes the two old results differ.
        Object first = contentOf(function.apply(before));
        Object changed = contentOf(function.apply(after));
        return differs(first, contentOf(function.apply(beforeAgain)), changed);
    }

    private static boolean differs(@Nullable Object first, @Nullable Object second, @Nullable Object changed) {
        if (Objects.equals(first, second)) {
            return !Objects.equals(first, changed);
        }
        if (first instanceof Map<?, ?> one
                && second instanceof Map<?, ?> two
                && changed instanceof Map<?, ?> other
                && one.keySet().equals(two.keySet())) {
            return !one.keySet().equals(other.keySet())
                    || one.keySet().stream().anyMatch(key -> differs(one.get(key), two.get(key), other.get(key)));
        }
        if (first instanceof List<?> one
                && second instanceof List<?> two
                && changed instanceof List<?> other
                && one.size() == two.size()) {
            return one.size() != other.size()
                    || IntStream.range(0, one.size())
                            .anyMatch(index -> differs(one.get(index), two.get(index), other.get(index)));
        }
        return false;
    }

    /** Converts a value into nested lists, sets and maps. */
    private static @Nullable Object contentOf(@Nullable Object value) {
        if (value == null) {
            return null;
        } else if (value instanceof EncodedValue encoded) {
            return List.of(
                    encoded.name(),
                    contentOfTree(WireCodec.readTree(encoded.cbor().bytes())));
        } else if (value instanceof Optional<?> optional) {
            return contentOf(optional.stream().toList());
        } else if (value instanceof Map<?, ?> map) {
            Map<@Nullable Object, @Nullable Object> entries = new HashMap<>();
            map.forEach((key, element) -> entries.put(contentOf(key), contentOf(element)));
            return entries;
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
        return value instanceof Set<?> ? new HashSet<>(parts) : parts;
    }

    private static Object contentOfTree(JsonNode node) {
        if (node.isObject()) {
            Map<String, Object> entries = new HashMap<>();
            node.properties().forEach(entry -> entries.put(entry.getKey(), contentOfTree(entry.getValue())));
            return entries;
        }
        List<Object> elements = new ArrayList<>();
        node.forEach(element -> elements.add(contentOfTree(element)));
        return node.isArray() ? elements : node;
    }
}
