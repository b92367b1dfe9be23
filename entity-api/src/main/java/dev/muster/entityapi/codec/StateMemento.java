package dev.muster.entityapi.codec;

import dev.muster.entityapi.codec.ObjectLayout.Kind;
import dev.muster.entityapi.codec.ObjectLayout.Link;
import dev.muster.sharding.UnserializableMessage;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Shallow copies of the mutable objects in a state, with which to undo changes in place. Unlike a decoded copy, the
 * restored state has the same objects as before, and so keeps its comparators, shared references and transient indexes.
 * Not thread safe.
 */
@SuppressWarnings(
        "ReferenceEquality") // Each object is copied by itself, so a reference is unchanged if it is identical.
public final class StateMemento {
    /** An immutable collection is remembered if it takes at least this many steps to walk. */
    private static final int MIN_REMEMBERED_STEPS = 32;

    private final KnownImmutables immutables;

    /** Those of the stored fields come first, and then those that only transient fields lead to. */
    private List<Part> parts = List.of();

    private int storedPartCount;
    private List<Object> withTransients = List.of();

    private @Nullable Set<Object> visited;
    private long steps;

    /** Counts the steps that have met an object that is or may lead to a mutable one. */
    private long mutableSteps;

    /** An element must be restored before a collection hashes or sorts it, and both before a conversion is compared. */
    private enum Stage {
        VALUES,
        INDEXES,
        CONVERSIONS
    }

    private interface Part {
        default Stage stage() {
            return Stage.VALUES;
        }

        boolean hasChanged();

        /** Returns whether the only changes, if any, are new empty collections. */
        default boolean hasOnlyNewEmptyCollections() {
            return !hasChanged();
        }

        /** Throws if the object cannot be restored. */
        void restore() throws IllegalAccessException;
    }

    private StateMemento(KnownImmutables immutables) {
        this.immutables = immutables;
    }

    /**
     * Copies a state. That takes time for each mutable object in it. An unmodifiable collection whose elements may hold
     * one is walked until it is among the {@code immutables}.
     */
    public static StateMemento of(Object state, KnownImmutables immutables) {
        StateMemento memento = new StateMemento(immutables);
        memento.visit(state, null, 0);
        memento.storedPartCount = memento.parts.size();
        for (int index = 0; index < memento.withTransients.size(); index++) {
            memento.visitTransients(memento.withTransients.get(index));
        }
        return memento;
    }

    /** Returns whether anything but transient data has changed. */
    public boolean hasChanged() {
        for (int index = 0; index < storedPartCount; index++) {
            if (parts.get(index).hasChanged()) {
                return true;
            }
        }
        return false;
    }

    /** Recognizes the most frequent harmless change, at a fraction of the cost of a {@link StateChange}. */
    public boolean hasOnlyNewEmptyCollections() {
        return parts.subList(0, storedPartCount).stream().allMatch(Part::hasOnlyNewEmptyCollections);
    }

    /**
     * Undoes the changes, and returns false if one remains. Transient data may be derived from the rest, so it is restored
     * together with that, but not by itself.
     */
    public boolean restore() {
        if (!hasChanged()) {
            return true;
        }
        boolean isComplete = true;
        for (Stage stage : Stage.values()) {
            for (int index = parts.size() - 1; index >= 0; index--) {
                Part part = parts.get(index);
                try {
                    if (part.stage() == stage && part.hasChanged()) {
                        part.restore();
                    }
                } catch (IllegalAccessException
                        | UnsupportedOperationException
                        | ConcurrentModificationException unrestorable) {
                    isComplete &= index >= storedPartCount;
                }
            }
        }
        return isComplete;
    }

    private void visit(@Nullable Object value, @Nullable Link via, int depth) {
        steps++;
        if (value == null || depth > 2 * WireCodec.MAX_NESTING_DEPTH) { // The encoder refuses such a depth.
            return;
        }
        ObjectLayout layout = ObjectLayout.of(value.getClass());
        boolean isContainer = layout.kind() == Kind.CONTAINER;
        if ((via != null && via.isTransient() && isSharedWithThreads(value))
                || (mayCloseCycle(value, layout) && !isFirstVisit(value))) {
            mutableSteps++;
        } else if (value instanceof Optional<?> optional) {
            visit(optional.orElse(null), via, depth + 1);
        } else if (value instanceof Collection<?> || value instanceof Map<?, ?>) {
            if (isContainer) {
                visitContainer(value, via, depth);
            } else if (via == null || via.hasMutableElements()) {
                visitUnmodifiable(value, via, depth);
            }
        } else if (value instanceof Object[] array) {
            visit(Arrays.asList(array), via, depth);
        } else if (isContainer) {
            add(Primitives.of(value));
        } else {
            visitObject(value, layout, depth);
        }
    }

    @SuppressWarnings("unchecked") // A collection gets back only its own elements.
    private void visitContainer(Object container, @Nullable Link via, int depth) {
        if (container instanceof Map<?, ?> map) {
            Entries copy = new Entries(
                    (Map<Object, Object>) map,
                    map.keySet().toArray(),
                    map.values().toArray());
            add(copy);
            visitAll(copy.keys(), via, depth);
            visitAll(copy.values(), via, depth);
        } else {
            Collection<Object> elements = (Collection<Object>) container;
            Object[] copy = elements.toArray();
            add(new Elements(elements, copy));
            visitAll(copy, via, depth);
        }
    }

    private void visitUnmodifiable(Object collection, @Nullable Link via, int depth) {
        if (immutables.contains(collection)) {
            return;
        }
        long stepsBefore = steps;
        long mutableStepsBefore = mutableSteps;
        if (collection instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                visit(key, via, depth + 1);
                visit(value, via, depth + 1);
            });
        } else {
            ((Collection<?>) collection).forEach(element -> visit(element, via, depth + 1));
        }
        if (mutableSteps == mutableStepsBefore && steps - stepsBefore >= MIN_REMEMBERED_STEPS) {
            immutables.add(collection);
        }
    }

    @SuppressWarnings("JavaUtilDate") // Existing classes use it.
    private void visitObject(Object value, ObjectLayout layout, int depth) {
        if (value instanceof Date date) {
            add(new Time(date, date.getTime()));
        } else if (layout.isConverted()
                && Converters.find(value.getClass()) instanceof DeclaredConverter<?, ?> converter) {
            add(new Opaque(value, converter, Opaque.tryConvert(value, converter))); // Its fields may have any class.
        }
        if (!layout.variables().isEmpty()) {
            add(Fields.of(value, layout.variables()));
        }
        boolean hasTransients = !layout.transients().isEmpty();
        for (int index = 0; index < layout.links().size(); index++) {
            Link link = layout.links().get(index);
            hasTransients |= link.isTransient();
            if (!link.isTransient()) {
                visit(FieldComparison.read(link.field(), value), link, depth + 1);
            }
        }
        if (hasTransients) {
            withTransients = withTransients.isEmpty() ? new ArrayList<>() : withTransients;
            withTransients.add(value);
            mutableSteps++;
        }
    }

    private void visitTransients(Object owner) {
        ObjectLayout layout = ObjectLayout.of(owner.getClass());
        add(Fields.of(owner, layout.transients()));
        for (Link link : layout.links()) {
            try {
                visit(link.isTransient() ? FieldComparison.read(link.field(), owner) : null, link, 0);
            } catch (ConcurrentModificationException ignored) {
                // It is an outdated view, or belongs to another thread.
            }
        }
    }

    private static boolean mayCloseCycle(Object value, ObjectLayout layout) {
        return layout.kind() != Kind.IMMUTABLE || !(layout.links().isEmpty() || value instanceof Record);
    }

    private void visitAll(Object[] elements, @Nullable Link via, int depth) {
        if (via == null || via.hasMutableElements()) {
            for (Object element : elements) {
                visit(element, via, depth + 1);
            }
        }
    }

    /** A transient field may refer to a cache of the whole application. */
    private static boolean isSharedWithThreads(Object value) {
        String name = value.getClass().getName();
        return (value instanceof Collection || value instanceof Map)
                ? !value.getClass().getPackageName().equals("java.util") || name.contains("Synchronized")
                : name.startsWith("java.util.concurrent.");
    }

    private boolean isFirstVisit(Object value) {
        if (visited == null) {
            visited = Collections.newSetFromMap(new IdentityHashMap<>(4));
        }
        return visited.add(value);
    }

    private void add(Part part) {
        parts = parts.isEmpty() ? new ArrayList<>(2) : parts;
        parts.add(part);
        mutableSteps++;
    }

    /** Whether equal scalars are one object depends on whether they were decoded. Equal URIs can differ in case. */
    private static boolean isSame(@Nullable Object current, @Nullable Object former) {
        return current == former
                || (current != null
                        && SchemaDescriber.isScalar(current.getClass())
                        && !(current instanceof URI)
                        && current.equals(former));
    }

    private static boolean differs(Collection<?> current, Object[] copy) {
        if (current.size() != copy.length) {
            return true;
        }
        int index = 0;
        for (Object element : current) {
            if (!isSame(element, copy[index++])) {
                return true;
            }
        }
        return false;
    }

    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Fields(
            Object owner, List<Field> fields, @Nullable Object[] values) implements Part {
        static Fields of(Object owner, List<Field> fields) {
            @Nullable Object[] values = new Object[fields.size()];
            for (int index = 0; index < values.length; index++) {
                values[index] = FieldComparison.read(fields.get(index), owner);
            }
            return new Fields(owner, fields, values);
        }

        @Override
        public boolean hasChanged() {
            for (int index = 0; index < values.length; index++) {
                Object current = FieldComparison.read(fields.get(index), owner);
                if (!isSame(current, values[index])) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public boolean hasOnlyNewEmptyCollections() {
            return IntStream.range(0, values.length).allMatch(index -> {
                Object current = FieldComparison.read(fields.get(index), owner);
                return isSame(current, values[index]) || (values[index] == null && StateChange.isEmpty(current));
            });
        }

        @Override
        public void restore() throws IllegalAccessException {
            for (int index = 0; index < values.length; index++) {
                fields.get(index).set(owner, values[index]);
            }
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Elements(Collection<Object> collection, Object[] copy) implements Part {
        @Override
        public Stage stage() {
            return collection instanceof List ? Stage.VALUES : Stage.INDEXES;
        }

        @Override
        public boolean hasChanged() {
            // A changed element may have been added again under another hash code.
            return differs(collection, copy)
                    || (collection instanceof Set && !collection.containsAll(Arrays.asList(copy)));
        }

        @Override
        public void restore() {
            if (collection instanceof List<Object> list && list.size() == copy.length) { // Its size may be fixed.
                ListIterator<Object> elements = Arrays.asList(copy).listIterator();
                list.replaceAll(changed -> elements.next());
            } else {
                collection.clear();
                collection.addAll(Arrays.asList(copy));
            }
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Entries(Map<Object, Object> map, Object[] keys, Object[] values) implements Part {
        @Override
        public Stage stage() {
            return Stage.INDEXES;
        }

        @Override
        public boolean hasChanged() {
            return differs(map.keySet(), keys)
                    || differs(map.values(), values)
                    || !map.keySet().containsAll(Arrays.asList(keys));
        }

        @Override
        public boolean hasOnlyNewEmptyCollections() {
            for (int index = 0; index < keys.length; index++) {
                if (!map.containsKey(keys[index]) || !isSame(map.get(keys[index]), values[index])) {
                    return false;
                }
            }
            return map.size() == keys.length || countNonEmpty(map.values()) == countNonEmpty(Arrays.asList(values));
        }

        private static long countNonEmpty(Collection<Object> values) {
            return values.stream().filter(value -> !StateChange.isEmpty(value)).count();
        }

        @Override
        public void restore() {
            map.clear();
            for (int index = 0; index < keys.length; index++) {
                map.put(keys[index], values[index]);
            }
        }
    }

    private record Primitives(Object array, Object copy) implements Part {
        static Primitives of(Object array) {
            int length = Array.getLength(array);
            Object copy = Array.newInstance(array.getClass().getComponentType(), length);
            System.arraycopy(array, 0, copy, 0, length);
            return new Primitives(array, copy);
        }

        @Override
        public boolean hasChanged() {
            return !Objects.deepEquals(array, copy);
        }

        @Override
        public void restore() {
            System.arraycopy(copy, 0, array, 0, Array.getLength(copy));
        }
    }

    @SuppressWarnings("JavaUtilDate") // Existing classes use it.
    private record Time(Date date, long millis) implements Part {
        @Override
        public boolean hasChanged() {
            return date.getTime() != millis;
        }

        @Override
        public void restore() {
            date.setTime(millis);
        }
    }

    private record Opaque(
            Object value, Converter converter, @Nullable Object supported) implements Part {
        static @Nullable Object tryConvert(Object value, Converter converter) {
            try {
                return converter.toSupported(value);
            } catch (UnserializableMessage incomplete) {
                return null;
            }
        }

        @Override
        public Stage stage() {
            return Stage.CONVERSIONS;
        }

        @Override
        public boolean hasChanged() {
            return !BeanValues.hasSameContent(supported, tryConvert(value, converter));
        }

        @Override
        public void restore() {
            throw new UnsupportedOperationException("the fields of " + value.getClass() + " are not accessible");
        }
    }
}
