package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.foundation.codec.ObjectLayout.Kind;
import dev.muster.sharding.foundation.codec.ObjectLayout.Link;
import java.lang.reflect.Array;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a state has besides its values, and what an encoding therefore lacks: mutable objects that it reaches twice, and
 * comparators. Only the order of a sorted collection matters in a message, because its receiver gets a copy.
 *
 * <p>States that are copied on each write share their collections freely, and many of those happen to be modifiable. So
 * a collection counts only inside a mutable object, or in a state that is known to be changed in place. Not thread safe.
 */
public final class StateStructure {
    /** The mutable objects so far. Null until one has been found. */
    private @Nullable IdentityHashMap<Object, Place> visited;

    /** How often each possible loss occurs. */
    private final Map<String, Integer> findings = new LinkedHashMap<>();

    private final boolean isChangedInPlace;
    private final boolean isMessage;

    /** Where an object has been found: in a field, or among the elements of that field. */
    private record Place(@Nullable Link link, boolean isElement) {}

    private StateStructure(Object value, boolean isChangedInPlace, boolean isMessage) {
        this.isChangedInPlace = isChangedInPlace;
        this.isMessage = isMessage;
        visit(value, new Place(null, false), isChangedInPlace, 0);
    }

    public static StateStructure of(Object state, boolean isChangedInPlace) {
        return new StateStructure(state, isChangedInPlace, false);
    }

    static StateStructure ofMessage(Object value) {
        return new StateStructure(value, false, true);
    }

    /** Describes a part of the structure that a decoded copy lacks. A constructor may have restored it. */
    public Optional<String> findLoss(Supplier<Object> copy) {
        if (findings.isEmpty()) {
            return Optional.empty();
        }
        Map<String, Integer> restored = new StateStructure(copy.get(), isChangedInPlace, isMessage).findings;
        return findings.entrySet().stream()
                .filter(finding -> finding.getValue() > restored.getOrDefault(finding.getKey(), 0))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private void visit(@Nullable Object value, Place place, boolean isInPlace, int depth) {
        if (value == null || depth > 2 * WireCodec.MAX_NESTING_DEPTH) { // The encoder refuses such a depth.
            return;
        }
        ObjectLayout layout = ObjectLayout.of(value.getClass());
        if (layout.isConverted() || isRepeated(value, layout.kind(), place, isInPlace)) {
            return;
        }
        for (int index = 0; index < layout.links().size(); index++) {
            Link link = layout.links().get(index);
            if (!link.isTransient()) {
                visit(
                        FieldComparison.read(link.field(), value),
                        new Place(link, false),
                        isInPlace || layout.kind() == Kind.MUTABLE,
                        depth + 1);
            }
        }
        Link via = place.link();
        if (value instanceof SortedMap<?, ?> map) {
            checkComparator(map.comparator(), map.keySet(), place, isInPlace);
        } else if (value instanceof SortedSet<?> set) {
            checkComparator(set.comparator(), set, place, isInPlace);
        } else if (isInPlace && !isMessage && via != null && hasOwnBehavior(value, place, via)) {
            addFinding(
                    via,
                    "has the class " + value.getClass().getName()
                            + ", which is not stored, and would treat later entries"
                            + " differently after a restart. Let a constructor or a setter copy the entries into that class");
        }
        if (value instanceof Optional<?> optional) {
            visit(optional.orElse(null), place, isInPlace, depth + 1);
        } else if (via == null || via.hasMutableElements()) {
            visitElements(value, via, isInPlace, depth + 1);
        }
    }

    /** Returns whether a collection orders, evicts or merges entries unlike the one that the decoder creates. */
    private static boolean hasOwnBehavior(Object value, Place place, Link via) {
        return value instanceof EnumMap<?, ?>
                || value instanceof EnumSet<?>
                || value instanceof PriorityQueue<?>
                || (value instanceof LinkedHashMap<?, ?> && overridesEviction(value.getClass()))
                || (value instanceof HashSet<?>
                        && !place.isElement()
                        && via.field().getType() == Collection.class);
    }

    private static boolean overridesEviction(Class<?> type) {
        return type != LinkedHashMap.class
                && Arrays.stream(type.getDeclaredMethods())
                        .anyMatch(method -> method.getName().equals("removeEldestEntry"));
    }

    private static boolean isSorted(Class<?> type) {
        return SortedSet.class.isAssignableFrom(type) || SortedMap.class.isAssignableFrom(type);
    }

    private static boolean hasSortedContents(Link via) {
        JavaType type = WireCodec.typeFactory().constructType(via.field().getGenericType());
        return Stream.iterate(type.getContentType(), Objects::nonNull, JavaType::getContentType)
                .anyMatch(content -> isSorted(content.getRawClass()));
    }

    private void visitElements(Object value, @Nullable Link via, boolean isInPlace, int depth) {
        if (value instanceof Collection<?> elements) {
            Place place = new Place(via, true);
            elements.forEach(element -> visit(element, place, isInPlace, depth));
        } else if (value instanceof Map<?, ?> map) {
            visitElements(map.keySet(), via, isInPlace, depth);
            visitElements(map.values(), via, isInPlace, depth);
        } else if (value instanceof Object[] elements) {
            visitElements(Arrays.asList(elements), via, isInPlace, depth);
        }
    }

    /** Records a visit, and reports a second one if the object's identity can matter. */
    private boolean isRepeated(Object value, Kind kind, Place place, boolean isInPlace) {
        if (kind == Kind.IMMUTABLE
                || (kind == Kind.CONTAINER && !isInPlace)
                || (value.getClass().isArray() && Array.getLength(value) == 0)) {
            return false;
        }
        if (visited == null) {
            visited = new IdentityHashMap<>();
        }
        Place first = visited.putIfAbsent(value, place);
        if (first == null || isMessage) {
            return first != null;
        }
        boolean isSameField = Objects.equals(place.link(), first.link());
        // Two plain fields with one collection are typical of a state that is copied.
        if (kind == Kind.MUTABLE
                ? !isConstant(value)
                : (kind == Kind.CONTAINER && (isSameField || place.isElement() || first.isElement()))) {
            addFinding(
                    place.link(),
                    "refers to a mutable " + value.getClass().getSimpleName()
                            + " that the state reaches twice, and that would become two objects. Refer to it by an id or an index,"
                            + " or store a copy if the two need not change together");
        }
        return true;
    }

    /** A constant such as {@code Money.ZERO} is shared with all other states, so nobody changes it. */
    @SuppressWarnings("ReferenceEquality") // An equal object is not the constant.
    private static boolean isConstant(Object value) {
        return Arrays.stream(value.getClass().getDeclaredFields())
                .anyMatch(field -> Modifier.isStatic(field.getModifiers())
                        && field.trySetAccessible()
                        && FieldComparison.read(field, value) == value);
    }

    /** A plain set or map keeps the order, which is enough if it is only read. But a comparator of text affects lookups. */
    private void checkComparator(@Nullable Comparator<?> comparator, Set<?> keys, Place place, boolean isInPlace) {
        Link via = place.link();
        boolean isContent = via != null && (place.isElement() || via.field().getType() == Optional.class);
        boolean losesOrder = via == null
                || (isContent ? hasSortedContents(via) : isSorted(via.field().getType()));
        if (comparator == null || comparator.equals(Comparator.naturalOrder())) {
            if (isInPlace && !isMessage && !losesOrder && !place.isElement()) {
                addFinding(
                        via,
                        "is sorted, but would not sort the entries that are added after a restart. Declare it as a SortedSet or a SortedMap");
            }
            return;
        }
        boolean losesLookups = !comparator.equals(Comparator.reverseOrder())
                && !keys.isEmpty()
                && keys.iterator().next() instanceof String;
        if (losesOrder || (!isMessage && (isInPlace || losesLookups))) {
            addFinding(
                    via,
                    "has a comparator, which is not stored. Let a constructor or a setter copy the entries into a collection"
                            + " with that comparator, or declare a SortedSet or SortedMap in natural order");
        }
    }

    private void addFinding(@Nullable Link via, String problem) {
        String place = via == null
                ? "it"
                : "the component " + via.field().getName() + " of "
                        + WireNames.displayName(via.field().getDeclaringClass());
        findings.merge(place + " " + problem, 1, Integer::sum);
    }
}
