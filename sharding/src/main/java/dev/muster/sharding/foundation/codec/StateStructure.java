package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JavaType;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a state has besides its values, and what an encoding therefore lacks: mutable objects that it reaches twice, and
 * comparators. Only a state needs this check, because an entity sees nothing but copies of requests and events.
 *
 * <p>States that are copied on each write share their collections freely, and many of those happen to be modifiable. So
 * a collection counts only inside a mutable object, or in a state that is known to be changed in place. Not thread safe.
 */
public final class StateStructure {
    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            return Layout.of(type);
        }
    };

    /** Null until a mutable object has been found. */
    private @Nullable Set<Object> visited;

    /** How often each possible loss occurs. */
    private final Map<Loss, Integer> findings = new LinkedHashMap<>();

    private final boolean isChangedInPlace;
    private boolean isMutable;

    /**
     * A part of the structure that is not stored.
     *
     * @param mayBeHarmless whether it is a bean that only records share, and that may never be changed
     */
    public record Loss(String text, boolean mayBeHarmless) {}

    /** A field that can lead to a mutable object. */
    private record Link(Field field, boolean hasMutableElements) {}

    private enum Kind {
        IMMUTABLE,
        /** A modifiable collection, an array or a JSON tree. */
        CONTAINER,
        /** An object that can be changed through a field or a method. */
        MUTABLE,
        /** A converted class or a bean without mutators, which is normally used as a value. */
        UNKNOWN
    }

    private record Layout(Kind kind, List<Link> links) {
        static Layout of(Class<?> type) {
            if (type.isArray() || Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type)) {
                boolean isReadOnly =
                        type.getName().matches(".*[.$]\\w*(Immutable|Unmodifiable|Empty|Singleton|Persistent).*");
                return new Layout(isReadOnly ? Kind.IMMUTABLE : Kind.CONTAINER, List.of());
            }
            Converter converter = Converters.find(type);
            if (converter instanceof JsonNodeConverter) {
                return new Layout(
                        type.getSimpleName().matches("(Object|Array)Node") ? Kind.CONTAINER : Kind.IMMUTABLE,
                        List.of());
            } else if (converter != null || !Component.isRecordLike(type)) {
                return new Layout(converter == null ? Kind.IMMUTABLE : Kind.UNKNOWN, List.of());
            }
            List<Field> fields = FieldComparison.instanceFieldsOf(type);
            List<Link> links = new ArrayList<>();
            for (Field field : fields) {
                JavaType declared = WireCodec.typeFactory().constructType(field.getGenericType());
                if (mayBeMutable(declared) && field.trySetAccessible()) {
                    links.add(new Link(
                            field,
                            declared.getContentType() == null
                                    || mayBeMutable(declared.getContentType())
                                    || (declared.getKeyType() != null && mayBeMutable(declared.getKeyType()))));
                }
            }
            return new Layout(kindOf(type, fields), List.copyOf(links));
        }

        private static boolean mayBeMutable(JavaType type) {
            return !SchemaDescriber.isDeeplyImmutable(type);
        }

        private static Kind kindOf(Class<?> type, List<Field> fields) {
            List<Field> variable = fields.stream()
                    .filter(field -> !Modifier.isFinal(field.getModifiers()))
                    .toList();
            if (variable.isEmpty()) {
                return Kind.IMMUTABLE;
            }
            return variable.stream()
                                    .anyMatch(field -> !Modifier.isPrivate(field.getModifiers())
                                            || hasMutator(field.getDeclaringClass()))
                            || hasMutator(type)
                    ? Kind.MUTABLE
                    : Kind.UNKNOWN;
        }

        private static boolean hasMutator(Class<?> type) {
            return Arrays.stream(type.getDeclaredMethods())
                    .filter(method -> (method.getModifiers() & (Modifier.STATIC | Modifier.PRIVATE)) == 0)
                    .anyMatch(method -> method.getReturnType() == void.class
                            || method.getName().startsWith("set"));
        }
    }

    private StateStructure(boolean isChangedInPlace) {
        this.isChangedInPlace = isChangedInPlace;
    }

    public static StateStructure of(Object state, boolean isChangedInPlace) {
        StateStructure structure = new StateStructure(isChangedInPlace);
        structure.visit(state, null, isChangedInPlace, 0);
        structure.visited = null;
        return structure;
    }

    /** Returns whether any part of the state can be changed in place. */
    public boolean isMutable() {
        return isMutable;
    }

    /** Returns whether the state has neither a shared mutable object nor a comparator. */
    public boolean hasOnlyValues() {
        return findings.isEmpty();
    }

    /** Describes a part of the structure that a decoded copy lacks. A constructor may have restored it. */
    public Optional<Loss> findLoss(Supplier<Object> copy) {
        if (findings.isEmpty()) {
            return Optional.empty();
        }
        Map<Loss, Integer> restored = of(copy.get(), isChangedInPlace).findings;
        return findings.entrySet().stream()
                .filter(finding -> finding.getValue() > restored.getOrDefault(finding.getKey(), 0))
                .map(Map.Entry::getKey)
                .min(Comparator.comparing(Loss::mayBeHarmless));
    }

    private void visit(@Nullable Object value, @Nullable Link via, boolean isInPlace, int depth) {
        if (value == null || depth > 2 * WireCodec.MAX_NESTING_DEPTH) { // The encoder refuses such a depth.
            return;
        }
        Layout layout = LAYOUTS.get(value.getClass());
        isMutable |= layout.kind() != Kind.IMMUTABLE;
        boolean hasIdentity = layout.kind() == Kind.MUTABLE
                || (isInPlace
                        && layout.kind() == Kind.CONTAINER
                        && !(value.getClass().isArray() && Array.getLength(value) == 0));
        // Any object with variable fields can close a cycle.
        if ((hasIdentity || (layout.kind() == Kind.UNKNOWN && !layout.links().isEmpty())) && !isFirstVisit(value)) {
            if (hasIdentity) {
                addFinding(
                        via,
                        !isInPlace,
                        "refers to a mutable " + value.getClass().getSimpleName()
                                + " that the state reaches twice, and that would become two objects. Refer to it by an id or an index,"
                                + " or store a copy if the two need not change together");
            }
            return;
        }
        for (int index = 0; index < layout.links().size(); index++) {
            Link link = layout.links().get(index);
            visit(
                    FieldComparison.read(link.field(), value),
                    link,
                    isInPlace || layout.kind() == Kind.MUTABLE,
                    depth + 1);
        }
        if (value instanceof SortedMap<?, ?> map) {
            checkComparator(map.comparator(), map.keySet(), via, isInPlace);
        } else if (value instanceof SortedSet<?> set) {
            checkComparator(set.comparator(), set, via, isInPlace);
        }
        if (via == null || via.hasMutableElements()) {
            visitElements(value, via, isInPlace, depth + 1);
        }
    }

    private void visitElements(Object value, @Nullable Link via, boolean isInPlace, int depth) {
        if (value instanceof Collection<?> elements) {
            elements.forEach(element -> visit(element, via, isInPlace, depth));
        } else if (value instanceof Map<?, ?> map) {
            visitElements(map.keySet(), via, isInPlace, depth);
            visitElements(map.values(), via, isInPlace, depth);
        } else if (value instanceof Object[] elements) {
            visitElements(Arrays.asList(elements), via, isInPlace, depth);
        } else if (value instanceof Optional<?> optional) {
            visit(optional.orElse(null), via, isInPlace, depth);
        }
    }

    /** A plain set or map keeps the order, which is enough if it is only read. But a comparator of text affects lookups. */
    private void checkComparator(
            @Nullable Comparator<?> comparator, Set<?> keys, @Nullable Link via, boolean isInPlace) {
        if (comparator == null || comparator.equals(Comparator.naturalOrder())) {
            return;
        }
        Class<?> declared = via == null ? SortedSet.class : via.field().getType();
        boolean losesOrder = SortedSet.class.isAssignableFrom(declared) || SortedMap.class.isAssignableFrom(declared);
        boolean losesLookups = !comparator.equals(Comparator.reverseOrder())
                && !keys.isEmpty()
                && keys.iterator().next() instanceof String;
        if (isInPlace || losesOrder || losesLookups) {
            addFinding(
                    via,
                    false,
                    "has a comparator, which is not stored. Normalize the keys, use their natural order, or let the"
                            + " constructor of a record copy the entries into a collection with that comparator");
        }
    }

    private boolean isFirstVisit(Object value) {
        if (visited == null) {
            visited = Collections.newSetFromMap(new IdentityHashMap<>());
        }
        return visited.add(value);
    }

    private void addFinding(@Nullable Link via, boolean mayBeHarmless, String problem) {
        String place = via == null
                ? "it"
                : "the component " + via.field().getName() + " of "
                        + WireNames.displayName(via.field().getDeclaringClass());
        findings.merge(new Loss(place + " " + problem, mayBeHarmless), 1, Integer::sum);
    }
}
