package dev.muster.entityapi.codec;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The names that {@code @JsonIgnoreProperties} and {@code @JsonIncludeProperties} admit in one direction. On a property,
 * they apply through containers to the nearest objects, and to the keys of the maps on the way.
 *
 * @param included null if any name that is not ignored is admitted
 */
record NameFilter(SortedSet<String> ignored, @Nullable SortedSet<String> included) {
    static final NameFilter NONE = new NameFilter(new TreeSet<>(), null);

    static NameFilter of(
            JsonIgnoreProperties.@Nullable Value ignorals,
            JsonIncludeProperties.@Nullable Value inclusions,
            JsonDirection direction) {
        SortedSet<String> ignored = new TreeSet<>();
        if (ignorals != null) {
            ignored.addAll(
                    direction == JsonDirection.REPLY
                            ? ignorals.findIgnoredForSerialization()
                            : ignorals.findIgnoredForDeserialization());
        }
        Set<String> included = inclusions == null ? null : inclusions.getIncluded();
        return new NameFilter(ignored, included == null ? null : new TreeSet<>(included));
    }

    boolean admits(String name) {
        return admits(name::equals);
    }

    boolean admits(Predicate<String> isName) {
        return (ignored.isEmpty() || ignored.stream().noneMatch(isName))
                && (included == null || included.stream().anyMatch(isName));
    }
}
