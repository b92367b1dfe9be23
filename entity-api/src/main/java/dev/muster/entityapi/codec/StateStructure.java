package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.ObjectLayout.Kind;
import dev.muster.entityapi.codec.ObjectLayout.Link;
import java.lang.reflect.Array;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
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

    private static final String UNSTORED_BEHAVIOR =
            "has a collection that evicts or reorders its entries, or compares them by identity, and would treat them"
                    + " differently after a restart. Let a constructor or a setter copy the entries into its class";

    private static final String IGNORED_NOTE =
            "has a collection that sorts or merges its entries, and would treat later ones differently after a restart."
                    + " Declare it as a SortedSet, a SortedMap or a Set, or let a constructor or a setter copy the entries"
                    + " into its class";

    private static final Place ROOT = new Place(null, false);

    /** The mutable objects so far. Null until one has been found. */
    private @Nullable Set<Object> visited;

    /** How often each possible loss occurs. */
    private Map<Finding, Integer> findings = Map.of();

    /** The wrappers, key sets and value collections, which may show another collection of the state. */
    private List<Map.Entry<Object, Place>> views = List.of();

    private final Use use;
    private boolean hasTransients;
    private @Nullable Unwrapper unwrapper;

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
                && visited.contains(value)) {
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
        // A wrapper of a list hides no behavior, and a sorted one shows its comparator.
        boolean mayHide = use != Use.MESSAGE
                && Unwrapper.isWrapper(value)
                && !(value instanceof List<?> || isSorted(value.getClass()));
        Object inner = mayHide ? unwrapper().unwrap(value) : value;
        boolean isReadOnly = mayHide && kind != Kind.CONTAINER;
        boolean isChangeable = kind == Kind.CONTAINER && use != Use.MESSAGE;
        if (inner instanceof SortedMap<?, ?> map && !CollectionNotes.isNatural(map.comparator())) {
            checkComparator(map.comparator(), map.keySet(), place, isInPlace, isReadOnly);
        } else if (inner instanceof SortedSet<?> set && !CollectionNotes.isNatural(set.comparator())) {
            checkComparator(set.comparator(), set, place, isInPlace, isReadOnly);
        } else if (isReadOnly ? hasOwnLookups(inner) : isChangeable && hasUnstoredBehavior(inner)) {
            add(place, UNSTORED_BEHAVIOR, isInPlace);
        } else if (isChangeable && needsNote(inner, place)) {
            add(place, IGNORED_NOTE, isInPlace);
        }
        if (Unwrapper.isWrapper(value) || isView(value.getClass())) {
            views = views.isEmpty() ? new ArrayList<>() : views;
            views.add(Map.entry(value, place));
        }
    }

    private Unwrapper unwrapper() {
        unwrapper = unwrapper == null ? Unwrapper.create() : unwrapper;
        return unwrapper;
    }

    private static boolean isView(Class<?> type) {
        String name = type.getName();
        return name.startsWith("java.util.") && (name.endsWith("KeySet") || name.endsWith("Values"));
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
            Object shown = view.getKey();
            if (sizes.contains(shown instanceof Map<?, ?> map ? map.size() : ((Collection<?>) shown).size())) {
                List<Object> layers = Unwrapper.isWrapper(shown) ? unwrapper().listInnerLayers(shown) : List.of(shown);
                layers.stream()
                        .filter(sources::contains)
                        .findFirst()
                        .ifPresent(source -> addShared(source, view.getValue(), use == Use.CHANGED_STATE));
            }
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

    /** Returns whether a collection has behavior that no encoding keeps. */
    private static boolean hasUnstoredBehavior(Object value) {
        return value instanceof LinkedHashMap<?, ?> map
                ? overridesEviction(value.getClass()) || isInAccessOrder(map)
                : value instanceof PriorityQueue<?> || value instanceof IdentityHashMap<?, ?>;
    }

    /** Returns whether a collection relies on the {@link CollectionNotes}, which a setter may ignore. */
    private static boolean needsNote(Object value, Place place) {
        Link via = place.link();
        if (via != null && !place.isElement() && via.field().getDeclaringClass().isRecord()) {
            return false; // There is no setter.
        }
        return Unwrapper.isEnumCollection(value)
                || isSorted(value.getClass())
                || (value instanceof Set<?> && via != null && declares(place, type -> type == Collection.class));
    }

    /** Returns whether a collection differs from the decoded one even for code that only reads it. */
    private static boolean hasOwnLookups(Object value) {
        return value instanceof IdentityHashMap<?, ?>
                || (value instanceof LinkedHashMap<?, ?> map && map.size() > 1 && isInAccessOrder(map));
    }

    private static boolean overridesEviction(Class<?> type) {
        return type != LinkedHashMap.class
                && Arrays.stream(type.getDeclaredMethods())
                        .anyMatch(method -> method.getName().equals("removeEldestEntry"));
    }

    /** Tests whether a lookup moves an entry to the end, because the setting itself cannot be read. */
    @SuppressWarnings({"unchecked", "ReturnValueIgnored"}) // The lookups are made for their effect on the order.
    private static boolean isInAccessOrder(Map<?, ?> linkedHashMap) {
        Map<?, ?> map = linkedHashMap;
        if (map.size() < 2) {
            Map<Object, Object> probe = (Map<Object, Object>) ((HashMap<?, ?>) map).clone();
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
    private void checkComparator(
            Comparator<?> comparator, Set<?> keys, Place place, boolean isInPlace, boolean isReadOnly) {
        boolean mayAffectLookups = !comparator.equals(Comparator.reverseOrder()) && !keys.isEmpty();
        boolean losesLookups = mayAffectLookups && keys.iterator().next() instanceof String;
        if (!isReadOnly) {
            boolean losesOrder = place.link() == null || declares(place, StateStructure::isSorted);
            add(place, COMPARATOR, losesOrder || (use != Use.MESSAGE && (isInPlace || losesLookups)));
        } else if (mayAffectLookups) {
            add(place, COMPARATOR, losesLookups);
        }
    }

    private void add(Place place, String problem, boolean isReliedOn) {
        if (use != Use.MESSAGE || problem.equals(COMPARATOR)) {
            findings = findings.isEmpty() ? new LinkedHashMap<>() : findings;
            findings.merge(new Finding(place.link(), problem, isReliedOn), 1, Integer::sum);
        }
    }
}
