package dev.muster.entityapi.codec;

import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What code has changed in place in a state, given by two decoded copies. Only stored values count, so neither a cache
 * nor the replacement of a value by an equal one is a change. Nor is a lazily created empty collection.
 * Any other lazily created value is kept by events that create it too.
 */
public record StateChange(Object before, Object changed) {
    /** The value of a key that a map does not contain. */
    private enum Absent {
        ENTRY
    }

    /** Returns whether another state has every value that was changed. It may have further changes. */
    public boolean isContainedIn(Object state) {
        return isKept(before, changed, state);
    }

    private static boolean isKept(@Nullable Object before, @Nullable Object changed, @Nullable Object after) {
        if (before instanceof Optional<?> old
                && changed instanceof Optional<?> now
                && after instanceof Optional<?> next) {
            return isKept(old.orElse(null), now.orElse(null), next.orElse(null));
        } else if ((before == null || before == Absent.ENTRY)
                && (isEmpty(changed) || (after != null && after != Absent.ENTRY))) {
            return true;
        } else if (before instanceof Map<?, ?> old
                && changed instanceof Map<?, ?> now
                && after instanceof Map<?, ?> next) {
            return now.keySet().stream().allMatch(key -> isKept(get(old, key), get(now, key), get(next, key)))
                    && old.keySet().stream().allMatch(key -> now.containsKey(key) || !next.containsKey(key));
        }
        List<?> old = partsOf(before, changed);
        List<?> now = partsOf(changed, changed);
        List<?> next = partsOf(after, changed);
        if (old != null && now != null && next != null && old.size() <= now.size() && now.size() <= next.size()) {
            return IntStream.range(0, now.size())
                    .allMatch(index -> index < old.size()
                            ? isKept(old.get(index), now.get(index), next.get(index))
                            : isAddedToo(now.get(index), next.get(index)));
        }
        return BeanValues.hasSameContent(changed, before) || BeanValues.hasSameContent(changed, after);
    }

    /** A mutable element may have been created lazily, and then have been changed by the events. */
    private static boolean isAddedToo(@Nullable Object added, @Nullable Object after) {
        return BeanValues.hasSameContent(added, after)
                || (added != null
                        && !SchemaDescriber.isDeeplyImmutable(
                                WireCodec.typeFactory().constructType(added.getClass())));
    }

    /** Returns the elements of a list, or the components of a record of the same class as {@code sample}. */
    private static @Nullable List<?> partsOf(@Nullable Object value, @Nullable Object sample) {
        if (value instanceof List<?> list) {
            return new ArrayList<>(list);
        }
        return value != null
                        && sample != null
                        && value.getClass() == sample.getClass()
                        && RecordValues.isRecordLike(value)
                ? RecordValues.of(value)
                : null;
    }

    private static @Nullable Object get(Map<?, ?> map, Object key) {
        return map.containsKey(key) ? map.get(key) : Absent.ENTRY;
    }

    static boolean isEmpty(@Nullable Object value) {
        if (value != null && value.getClass().isArray()) {
            return Array.getLength(value) == 0;
        }
        return value instanceof Map<?, ?> map
                ? map.values().stream().allMatch(StateChange::isEmpty)
                : value instanceof Collection<?> elements && elements.isEmpty();
    }
}
