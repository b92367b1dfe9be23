package dev.muster.entityapi.codec;

import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares a value with what the decoder has made of its encoding. Records are compared by their components, because
 * their {@code equals} may ignore some, and arrays by their content. A converted value is compared as its supported type. The class of a collection may differ. Not thread
 * safe.
 */
final class ReadBackComparison {
    private final boolean ignoresOrder;

    /** The innermost component that has differed in the latest comparison of two records. */
    private @Nullable Component differing;

    private boolean isField;

    /** The pairs that are the same, which an internal field may reach again. Null without beans. */
    private @Nullable IdentityHashMap<Object, Object> matched;

    /** The records and beans that contain the value that is being compared; null for a type without beans. */
    private final @Nullable Set<Object> owners;

    private ReadBackComparison(boolean ignoresOrder, boolean hasBeans) {
        this.ignoresOrder = ignoresOrder;
        this.owners = hasBeans ? Collections.newSetFromMap(new IdentityHashMap<>()) : null;
    }

    /**
     * Where two values differ.
     *
     * @param component null if they are not records, and contain none that differ
     * @param isField whether the component stands for a field of a bean whose properties are the same
     */
    record Difference(@Nullable Component component, boolean isField) {}

    /**
     * Compares a value with its copy.
     *
     * @param ignoresOrder whether lists and arrays may have been reordered
     * @param hasBeans whether to compare the fields of beans too, and never to rely on the equals of an element or key
     */
    static Optional<Difference> findDifference(
            @Nullable Object before, @Nullable Object after, boolean ignoresOrder, boolean hasBeans) {
        ReadBackComparison comparison = new ReadBackComparison(ignoresOrder, hasBeans);
        return comparison.isSame(before, after)
                ? Optional.empty()
                : Optional.of(new Difference(comparison.differing, comparison.isField));
    }

    private boolean isSame(@Nullable Object before, @Nullable Object after) {
        if (before == null || after == null) { // A null optional is read as an empty one.
            return before == null && (after == null || OptionalModule.isEmptyOptional(after));
        } else if (after instanceof String || after instanceof Number) {
            return isSameScalar(before, after);
        } else if (before instanceof Collection<?> first && after instanceof Collection<?> second) {
            boolean mayReorder = ignoresOrder || first instanceof Set || second instanceof Set;
            return first.size() == second.size()
                    && (hasSameSequence(first, second) || (mayReorder && hasSameElements(first, second)));
        } else if (before instanceof Map<?, ?> first && after instanceof Map<?, ?> second) {
            return first.size() == second.size() && hasSameEntries(first, second);
        } else if (before instanceof Optional<?> first && after instanceof Optional<?> second) {
            return isSame(first.orElse(null), second.orElse(null));
        } else if (before.getClass().isArray() && after.getClass().isArray()) {
            return (!(before instanceof Object[]) && Objects.deepEquals(before, after))
                    || isSame(elementsOf(before), elementsOf(after));
        }
        Converter converter = Converters.findForValue(before);
        if (converter instanceof JsonNodeConverter json) {
            return json.isSame(before, after);
        } else if (converter != null) {
            Converter other = Converters.findForValue(after);
            return other != null
                    && isSame(converter.toSupported(before), other.toSupported(after))
                    && converter.isRestored(before, after);
        } else if (before.getClass() == after.getClass() && Component.isRecordLike(before.getClass())) {
            return owners == null ? hasSameComponents(before, after) : hasSameState(before, after, owners);
        }
        // A field that is left to the setters may hold an object that cannot be encoded.
        return isSameScalar(before, after) || (owners != null && FieldComparison.isSame(before, after, owners));
    }

    /** After an unchecked cast, a value may be of another class than the declared one, as an Integer for a Long is. */
    private static boolean isSameScalar(Object before, Object after) {
        return after.equals(before)
                || (before.getClass() != after.getClass() && before.toString().equals(after.toString()));
    }

    @SuppressWarnings("ReferenceEquality") // It looks for the same pair of objects.
    private boolean hasSameState(Object before, Object after, Set<Object> path) {
        IdentityHashMap<Object, Object> pairs = matched == null ? new IdentityHashMap<>() : matched;
        matched = pairs;
        if (path.contains(before) || pairs.get(before) == after) {
            return true;
        }
        path.add(before);
        boolean isSame = hasSameComponents(before, after);
        Class<?> type = before.getClass();
        if (isSame && BeanClass.isBean(type)) {
            differing = BeanClass.of(type)
                    .findLostField(before, after, path)
                    .map(field -> new Component(type, field.getName(), field, "", Component.Presence.LENIENT))
                    .orElse(null);
            isField = differing != null;
            isSame = !isField;
        }
        path.remove(before);
        if (isSame) {
            pairs.put(before, after);
        }
        return isSame;
    }

    private boolean hasSameComponents(Object before, Object after) {
        for (Component component : Component.listOf(before.getClass())) {
            differing = null;
            isField = false;
            if (!isSame(component.readValue(before), component.readValue(after))) {
                differing = Objects.requireNonNullElse(differing, component);
                return false;
            }
        }
        differing = null;
        return true;
    }

    private static List<Object> elementsOf(Object array) {
        return array instanceof Object[] objects
                ? Arrays.asList(objects)
                : IntStream.range(0, Array.getLength(array))
                        .mapToObj(index -> Array.get(array, index))
                        .toList();
    }

    private boolean hasSameSequence(Collection<?> before, Collection<?> after) {
        Iterator<?> others = after.iterator();
        for (Object element : before) {
            if (!isSame(element, others.next())) {
                return false;
            }
        }
        return true;
    }

    private boolean hasSameEntries(Map<?, ?> before, Map<?, ?> after) {
        if (hasSameSequence(before.keySet(), after.keySet())) {
            boolean isSame = hasSameSequence(before.values(), after.values());
            if (isSame || owners == null) { // Beans without equals can be distinct keys with the same content.
                return isSame;
            }
        }
        Map<?, ?> byKey = new HashMap<>(after); // A sorted map would throw for a key of another class.
        return before.keySet().stream().allMatch(byKey::containsKey)
                ? before.entrySet().stream().allMatch(entry -> isSame(entry.getValue(), byKey.get(entry.getKey())))
                        && (owners == null || hasSameElements(before.keySet(), after.keySet()))
                : hasSameElements(MapEntries.listOf(before), MapEntries.listOf(after)); // Its keys may lack equals.
    }

    /** An equal element is the likeliest counterpart, so it is tried first, and a difference from it is the one to report. */
    private boolean hasSameElementsInDepth(Collection<?> before, Collection<?> after) {
        Map<@Nullable Object, List<@Nullable Object>> unmatched = new LinkedHashMap<>();
        after.forEach(element ->
                unmatched.computeIfAbsent(element, first -> new ArrayList<>()).add(element));
        for (Object element : before) {
            List<@Nullable Object> equal = unmatched.get(element);
            if (equal == null || !removeSame(element, equal)) {
                Difference nearest = new Difference(differing, isField);
                Optional<List<@Nullable Object>> found = unmatched.values().stream()
                        .filter(others -> removeSame(element, others))
                        .findFirst();
                if (found.isEmpty()) {
                    differing = nearest.component();
                    isField = nearest.isField();
                    return false;
                }
            }
        }
        return true;
    }

    private boolean removeSame(@Nullable Object element, List<@Nullable Object> candidates) {
        for (int index = 0; index < candidates.size(); index++) {
            if (isSame(element, candidates.get(index))) {
                candidates.remove(index);
                return true;
            }
        }
        return false;
    }

    private boolean hasSameElements(Collection<?> before, Collection<?> after) {
        if (owners != null) {
            return hasSameElementsInDepth(before, after);
        }
        Map<@Nullable Object, Integer> unmatched = new HashMap<>();
        after.forEach(element -> unmatched.merge(element, 1, Integer::sum));
        for (Object element : before) {
            Object match = element;
            if (!unmatched.containsKey(element)) {
                Optional<?> similar = unmatched.keySet().stream()
                        .filter(other -> other != null && isSame(element, other))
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
