package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.foundation.codec.ObjectLayout.Kind;
import dev.muster.sharding.foundation.codec.ObjectLayout.Link;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a state has besides its values, and what an encoding may therefore lack: mutable objects that it reaches twice,
 * comparators, and the classes of its collections. Only the order of a sorted collection matters in a message, because
 * its receiver gets a copy.
 *
 * <p>A walk of the state collects suspicious places, and a walk of a decoded copy shows which of them are really lost.
 * Code that changes a state in place may rely on those, so such a state is refused. Other states share their collections
 * freely, and many of those happen to be modifiable. They are replaced by the copy, so that no later handler can tell
 * whether the entity has restarted. Not thread safe.
 */
@SuppressWarnings("ReferenceEquality") // Shared objects are found by their identity.
public final class StateStructure {
    private static final String COMPARATOR =
            "has a comparator, which is not stored. Let a constructor or a setter copy the entries into a collection"
                    + " with that comparator, or declare a SortedSet or SortedMap in natural order";

    private static final Place ROOT = new Place(null, false);

    /** The mutable objects so far. Null until one has been found. */
    private @Nullable Set<Object> visited;

    /** How often each possible loss occurs. */
    private Map<Finding, Integer> findings = Map.of();

    /** The wrappers, key sets and value collections, which may show another collection of the state. */
    private List<Map.Entry<Object, Place>> views = List.of();

    private final Use use;
    private boolean hasTransients;

    public enum Use {
        /** A saved state whose former objects are unchanged. */
        COPIED_STATE,
        CHANGED_STATE,
        /** It cannot take the place of the state, because a replay of the events would give another one. */
        SNAPSHOT,
        MESSAGE
    }

    /** Where an object has been found: in a field, or among the elements of that field. */
    private record Place(@Nullable Link link, boolean isElement) {}

    /** A possible loss, which is refused if the application's code may rely on what is lost. */
    private record Finding(@Nullable Link link, String problem, boolean isReliedOn) {
        String describe() {
            return link == null
                    ? "it " + problem
                    : "the component " + link.field().getName() + " of "
                            + WireNames.displayName(link.field().getDeclaringClass()) + " " + problem;
        }
    }

    /** Walks a value. In a saved state, a bean that shares a date gets its own, which is cheaper than a copy. */
    public StateStructure(Object value, Use use) {
        this.use = use;
        visit(value, ROOT, use == Use.CHANGED_STATE, 0);
        if (visited != null && !views.isEmpty()) {
            checkViews(visited);
        }
    }

    /** Returns whether a decoded copy may differ from the state. */
    public boolean isSuspicious() {
        return !findings.isEmpty();
    }

    public boolean hasTransients() {
        return hasTransients;
    }

    /** Describes a part that a decoded copy lacks. A constructor may have restored it. */
    public Optional<String> findAnyLoss(Object copy) {
        return findLost(copy, any -> true).map(Finding::describe);
    }

    /** Describes a part that a decoded copy lacks, and on which the application's code may rely. */
    public Optional<String> findLoss(Supplier<Object> copy) {
        return findings.isEmpty()
                ? Optional.empty()
                : findLost(copy.get(), Finding::isReliedOn).map(Finding::describe);
    }

    private Optional<Finding> findLost(Object copy, Predicate<Finding> isWanted) {
        Map<Finding, Integer> restored = new StateStructure(copy, use).findings;
        return findings.entrySet().stream()
                .filter(finding -> finding.getValue() > restored.getOrDefault(finding.getKey(), 0))
                .map(Map.Entry::getKey)
                .filter(isWanted)
                .findFirst();
    }

    private void visit(@Nullable Object value, Place place, boolean isInPlace, int depth) {
        if (value == null || depth > 2 * WireCodec.MAX_NESTING_DEPTH) { // The encoder refuses such a depth.
            return;
        }
        ObjectLayout layout = ObjectLayout.of(value.getClass());
        if (isRepeated(value, layout, place) || layout.isConverted()) {
            return;
        }
        hasTransients |= !layout.transients().isEmpty();
        for (int index = 0; index < layout.links().size(); index++) {
            Link link = layout.links().get(index);
            hasTransients |= link.isTransient();
            if (!link.isTransient()) {
                visit(
                        readUnshared(link, value),
                        new Place(link, false),
                        isInPlace || layout.kind() == Kind.MUTABLE,
                        depth + 1);
            }
        }
        if (value instanceof Collection<?> || value instanceof Map<?, ?>) {
            checkCollection(value, layout.kind(), place, isInPlace);
        }
        Link via = place.link();
        if (value instanceof Optional<?> optional) {
            visit(optional.orElse(null), new Place(via, true), isInPlace, depth + 1);
        } else if (via == null || via.hasMutableElements()) {
            visitElements(value, via, isInPlace, depth + 1);
        }
    }

    @SuppressWarnings("JavaUtilDate") // Existing classes use it.
    private @Nullable Object readUnshared(Link link, Object owner) {
        Object value = FieldComparison.read(link.field(), owner);
        if (value instanceof Date date
                && (use == Use.COPIED_STATE || use == Use.CHANGED_STATE)
                && !(owner instanceof Record)
                && visited != null
                && visited.contains(date)) {
            value = date.clone();
            try {
                link.field().set(owner, value);
            } catch (IllegalAccessException impossible) {
                throw new LinkageError("Failed to assign " + link.field() + ", although it is accessible", impossible);
            }
        }
        return value;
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
    private boolean isRepeated(Object value, ObjectLayout layout, Place place) {
        Kind kind = layout.kind();
        if (kind == Kind.IMMUTABLE || (value.getClass().isArray() && Array.getLength(value) == 0)) {
            return false;
        }
        if (visited == null) {
            visited = Collections.newSetFromMap(new IdentityHashMap<>(4));
        }
        if (visited.add(value)) {
            if (value instanceof Date && value.getClass() != Date.class && !isDeclaredAs(value.getClass(), place)) {
                add(place, "is a " + value.getClass().getName() + ", but is read as its declared class", false);
            }
            return false;
        } else if (kind == Kind.CONTAINER || !isConstant(value)) {
            addShared(
                    value,
                    place,
                    !layout.isConverted()
                            && (kind == Kind.MUTABLE || (kind == Kind.CONTAINER && use == Use.CHANGED_STATE)));
        }
        return true;
    }

    /** A constant such as {@code Money.ZERO} is shared with all other states, so nobody changes it. */
    private static boolean isConstant(Object value) {
        return Arrays.stream(value.getClass().getDeclaredFields())
                .anyMatch(field -> Modifier.isStatic(field.getModifiers())
                        && field.trySetAccessible()
                        && FieldComparison.read(field, value) == value);
    }

    private void checkCollection(Object value, Kind kind, Place place, boolean isInPlace) {
        if (value instanceof SortedMap<?, ?> map && !CollectionNotes.isNatural(map.comparator())) {
            checkComparator(map.comparator(), map.keySet(), place, isInPlace);
        } else if (value instanceof SortedSet<?> set && !CollectionNotes.isNatural(set.comparator())) {
            checkComparator(set.comparator(), set, place, isInPlace);
        } else if (kind == Kind.CONTAINER && use != Use.MESSAGE && hasOwnBehavior(value, place)) {
            add(
                    place,
                    "has a collection that sorts, evicts or merges its entries, and would treat later ones differently"
                            + " after a restart. Declare it as a SortedSet, a SortedMap or a Set, or let a constructor or a"
                            + " setter copy the entries into its class",
                    isInPlace);
        }
        if (isView(value.getClass())) {
            views = views.isEmpty() ? new ArrayList<>() : views;
            views.add(Map.entry(value, place));
        }
    }

    private static boolean isView(Class<?> type) {
        String name = type.getName();
        return name.startsWith("java.util.")
                && (name.contains("$Unmodifiable") || name.endsWith("KeySet") || name.endsWith("Values"));
    }

    private void checkViews(Set<Object> mutables) {
        Set<Object> sources = Collections.newSetFromMap(new IdentityHashMap<>());
        Set<Integer> sizes = new HashSet<>();
        for (Object mutable : mutables) {
            if (mutable instanceof Map<?, ?> map) {
                Collections.addAll(sources, map, map.keySet(), map.values());
                sizes.add(map.size());
            } else if (mutable instanceof Collection<?> elements && !isView(mutable.getClass())) {
                sources.add(elements);
                sizes.add(elements.size());
            }
        }
        for (Map.Entry<Object, Place> view : views) {
            int size = view.getKey() instanceof Map<?, ?> map ? map.size() : ((Collection<?>) view.getKey()).size();
            Object source = sizes.contains(size) ? Unwrapper.unwrap(view.getKey()) : ROOT;
            if (sources.contains(source)) {
                addShared(source, view.getValue(), use == Use.CHANGED_STATE);
            }
        }
    }

    /** The wrappers of the JDK reveal what they wrap only to a serialization stream. Nothing is written or read. */
    private static final class Unwrapper extends ObjectOutputStream {
        private Object wrapped;

        private Unwrapper(Object view) throws IOException {
            super(OutputStream.nullOutputStream());
            this.wrapped = view;
            enableReplaceObject(true);
        }

        static Object unwrap(Object view) {
            try (Unwrapper stream = new Unwrapper(view)) {
                stream.writeObject(view);
                return stream.wrapped;
            } catch (IOException unknown) {
                return view;
            }
        }

        @Override
        protected @Nullable Object replaceObject(Object part) {
            if (part.getClass().getName().startsWith("java.util.Collections$Unmodifiable")) {
                return part;
            }
            wrapped = part;
            return null;
        }
    }

    private void addShared(Object value, Place place, boolean isReliedOn) {
        add(
                place,
                "refers to a mutable "
                        + (value instanceof Collection<?>
                                ? "collection"
                                : value instanceof Map<?, ?>
                                        ? "map"
                                        : value.getClass().getSimpleName())
                        + " that the state reaches twice, and that would become two objects. Refer to it by an id or an index,"
                        + " or store a copy if the two need not change together",
                isReliedOn);
    }

    /** Returns whether a collection may order, evict or merge entries unlike the one that the decoder creates. */
    private static boolean hasOwnBehavior(Object value, Place place) {
        Link via = place.link();
        if (value instanceof LinkedHashMap<?, ?> map) {
            return overridesEviction(value.getClass()) || isInAccessOrder(map);
        } else if (value instanceof PriorityQueue<?> || value instanceof IdentityHashMap<?, ?>) {
            return true;
        } else if (via != null
                && !place.isElement()
                && via.field().getDeclaringClass().isRecord()) {
            return false; // The CollectionNotes cover the rest, and there is no setter that could ignore them.
        }
        return value instanceof EnumMap<?, ?>
                || value instanceof EnumSet<?>
                || isSorted(value.getClass())
                || (value instanceof Set<?> && via != null && declares(place, type -> type == Collection.class));
    }

    private static boolean overridesEviction(Class<?> type) {
        return type != LinkedHashMap.class
                && Arrays.stream(type.getDeclaredMethods())
                        .anyMatch(method -> method.getName().equals("removeEldestEntry"));
    }

    /** Tests whether a lookup moves an entry to the end, because the setting itself cannot be read. */
    @SuppressWarnings({"unchecked", "ReturnValueIgnored"}) // The lookups are made for their effect on the order.
    private static boolean isInAccessOrder(LinkedHashMap<?, ?> original) {
        HashMap<?, ?> map = original;
        if (map.size() < 2) {
            HashMap<Object, Object> probe = (HashMap<Object, Object>) map.clone();
            probe.put(new Object(), ROOT);
            probe.put(new Object(), ROOT);
            map = probe;
        }
        Object first = map.keySet().iterator().next();
        map.get(first);
        if (map.keySet().iterator().next() == first) {
            return false;
        }
        List<?> keys = Arrays.asList(map.keySet().toArray());
        keys.subList(0, keys.size() - 1).forEach(map::get); // Restores the order.
        return true;
    }

    private static boolean isSorted(Class<?> type) {
        return SortedSet.class.isAssignableFrom(type) || SortedMap.class.isAssignableFrom(type);
    }

    private static boolean isDeclaredAs(Class<?> type, Place place) {
        return place.link() != null && declares(place, declared -> declared == type);
    }

    /** Tests the type of a field, or for an element, the types that it contains. */
    private static boolean declares(Place place, Predicate<Class<?>> test) {
        JavaType type = Objects.requireNonNull(place.link()).type();
        return place.isElement()
                ? Stream.iterate(type.getContentType(), Objects::nonNull, JavaType::getContentType)
                        .anyMatch(content -> test.test(content.getRawClass()))
                : test.test(type.getRawClass());
    }

    /** A plain set or map keeps the order, which is enough if it is only read. But a comparator of text affects lookups. */
    private void checkComparator(Comparator<?> comparator, Set<?> keys, Place place, boolean isInPlace) {
        boolean losesOrder = place.link() == null || declares(place, StateStructure::isSorted);
        boolean losesLookups = !comparator.equals(Comparator.reverseOrder())
                && !keys.isEmpty()
                && keys.iterator().next() instanceof String;
        add(place, COMPARATOR, losesOrder || (use != Use.MESSAGE && (isInPlace || losesLookups)));
    }

    private void add(Place place, String problem, boolean isReliedOn) {
        if (use != Use.MESSAGE || problem.equals(COMPARATOR)) {
            findings = findings.isEmpty() ? new LinkedHashMap<>() : findings;
            findings.merge(new Finding(place.link(), problem, isReliedOn), 1, Integer::sum);
        }
    }
}
