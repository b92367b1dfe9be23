package dev.muster.entityapi.codec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Operations on the values that {@link BeanClass} passes to setters and gets from getters. */
final class BeanValues {
    private BeanValues() {}

    /** Compares only what is encoded, so a collection that a setter has wrapped or indexed counts as the same. */
    @SuppressWarnings("ReferenceEquality") // Most setters keep their argument, which then needs no comparison.
    static boolean hasSameContent(@Nullable Object first, @Nullable Object second) {
        if (first == second || first == null || second == null) {
            return first == second;
        } else if (first instanceof Set<?> these && second instanceof Set<?> those) {
            return hasSameSequence(these, those) || hasSameContent(indexOf(these), indexOf(those));
        } else if (first instanceof Collection<?> these && second instanceof Collection<?> those) {
            return hasSameSequence(these, those);
        } else if (first instanceof Map<?, ?> these && second instanceof Map<?, ?> those) {
            Map<?, ?> byKey = new HashMap<>(those);
            return these.size() == those.size()
                    && these.entrySet().stream()
                            .allMatch(entry -> byKey.containsKey(entry.getKey())
                                    && hasSameContent(entry.getValue(), byKey.get(entry.getKey())));
        } else if (first instanceof Object[] these && second instanceof Object[] those) {
            return hasSameSequence(Arrays.asList(these), Arrays.asList(those));
        } else if (first instanceof Optional<?> one && second instanceof Optional<?> other) {
            return hasSameContent(one.orElse(null), other.orElse(null));
        } else if (first.getClass() == second.getClass() && Component.isRecordLike(first.getClass())) {
            return hasSameSequence(RecordValues.of(first), RecordValues.of(second));
        }
        Converter converter = Converters.findForValue(first);
        Converter other = Converters.findForValue(second);
        return (converter == null || other == null)
                ? Objects.deepEquals(first, second)
                : hasSameContent(converter.toSupported(first), other.toSupported(second));
    }

    private static Map<?, ?> indexOf(Set<?> elements) {
        Map<Object, Object> index = new HashMap<>();
        elements.forEach(element -> index.put(element, element));
        return index;
    }

    private static boolean hasSameSequence(Collection<?> first, Collection<?> second) {
        Iterator<?> others = second.iterator();
        return first.size() == second.size()
                && first.stream().allMatch(element -> hasSameContent(element, others.next()));
    }

    /** Returns a shallow copy of a decoded collection, map or date, and any other value itself. */
    @SuppressWarnings("JavaUtilDate") // Existing classes use it.
    static @Nullable Object copyContainer(@Nullable Object value) {
        if (value instanceof ArrayList<?> list) {
            return list.clone();
        } else if (value instanceof LinkedList<?> list) {
            return list.clone();
        } else if (value instanceof HashSet<?> set) {
            return set.clone();
        } else if (value instanceof TreeSet<?> set) {
            return set.clone();
        } else if (value instanceof EnumSet<?> set) {
            return set.clone();
        } else if (value instanceof EnumMap<?, ?> map) {
            return map.clone();
        } else if (value instanceof Date date) {
            return date.clone();
        } else if (value instanceof HashMap<?, ?> map) {
            return map.clone();
        }
        return value instanceof TreeMap<?, ?> map ? map.clone() : value;
    }

    /** Replaces the contents of a collection or a map, and returns whether it has accepted all of them. */
    @SuppressWarnings("unchecked") // Both are values of the same field.
    static boolean refill(Object container, @Nullable Object contents) {
        try {
            if (container instanceof Collection<?> target && contents instanceof Collection<?> elements) {
                target.clear();
                ((Collection<Object>) target).addAll(elements);
                return target.size() == elements.size();
            } else if (container instanceof Map<?, ?> target && contents instanceof Map<?, ?> entries) {
                target.clear();
                ((Map<Object, Object>) target).putAll(entries);
                return target.size() == entries.size();
            }
        } catch (RuntimeException ignored) {
            // The caller replaces a container that still differs.
        }
        return false;
    }

    /** Visits a bean, or the beans in a container, but not the beans inside those. */
    static void forEachBean(@Nullable Object value, Consumer<Object> visitor) {
        if (value instanceof Object[] array) {
            forEachBean(Arrays.asList(array), visitor);
        } else if (value instanceof Collection<?> elements) {
            elements.forEach(element -> forEachBean(element, visitor));
        } else if (value instanceof Map<?, ?> map) {
            forEachBean(map.keySet(), visitor);
            forEachBean(map.values(), visitor);
        } else if (value instanceof Optional<?> optional) {
            forEachBean(optional.orElse(null), visitor);
        } else if (value != null && BeanClass.isBean(value.getClass())) {
            visitor.accept(value);
        }
    }
}
