package dev.muster.entityapi.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Compares two objects of any class by their fields, to find data that a conversion has lost. An application's
 * {@code equals} may compare only an id, so it decides only for a class whose fields cannot be read. Transient fields
 * are ignored. Not thread safe.
 */
final class FieldComparison {
    private static final ClassValue<Optional<List<Field>>> FIELDS = new ClassValue<>() {
        @Override
        protected Optional<List<Field>> computeValue(Class<?> type) {
            List<Field> fields = instanceFieldsOf(type);
            return fields.stream().allMatch(Field::trySetAccessible) ? Optional.of(fields) : Optional.empty();
        }
    };

    /** The fields that a class adds to a complete collection of the JDK, as a page of results does to a list. */
    private static final ClassValue<List<Field>> ADDED_FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            Class<?> base = type;
            while (base.getClassLoader() != null) {
                base = base.getSuperclass();
            }
            boolean isCollection = Collection.class.isAssignableFrom(base) || Map.class.isAssignableFrom(base);
            return !isCollection || Modifier.isAbstract(base.getModifiers())
                    ? List.of()
                    : instanceFieldsOf(type).stream()
                            .filter(field ->
                                    field.getDeclaringClass().getClassLoader() != null && field.trySetAccessible())
                            .toList();
        }
    };

    /** Whether a class is a Protobuf message or a JSON tree, whichever converter it has. */
    private static final ClassValue<Boolean> HAS_EXACT_EQUALS = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return type.getName().equals("com.google.protobuf.AbstractMessageLite")
                    || JsonNodeConverter.isNodeClass(type)
                    || (type.getSuperclass() != null && get(type.getSuperclass()));
        }
    };

    /** The objects that are being compared. Meeting one again closes a cycle. */
    private final Set<Object> path = Collections.newSetFromMap(new IdentityHashMap<>());

    /** The objects that have been found the same as a counterpart, so that each is compared once and not once per path. */
    private final IdentityHashMap<Object, Object> matched = new IdentityHashMap<>();

    /** The keys of {@link #matched}, latest first. A match may rely on a cycle through an object that then differs. */
    private final Deque<Object> matchOrder = new ArrayDeque<>();

    private FieldComparison() {}

    static boolean isSame(@Nullable Object first, @Nullable Object second) {
        return new FieldComparison().compare(first, second);
    }

    /** Compares parts of objects that are themselves being compared, and that count as the same if a part refers to them. */
    static boolean isSame(@Nullable Object first, @Nullable Object second, Set<Object> owners) {
        FieldComparison comparison = new FieldComparison();
        comparison.path.addAll(owners);
        return comparison.compare(first, second);
    }

    /** Returns a comparison in which each key of {@code pairs} counts as the same as its value. */
    static BiPredicate<@Nullable Object, @Nullable Object> assumingSame(IdentityHashMap<Object, Object> pairs) {
        FieldComparison comparison = new FieldComparison();
        comparison.matched.putAll(pairs);
        return comparison::compare;
    }

    /** Returns whether instances can be compared at all. For an interface, that depends on the instance. */
    static boolean canCompare(Class<?> type) {
        return type.isInterface() || overridesEquals(type) || (FIELDS.get(type).isPresent() && !extendsJdkClass(type));
    }

    /** Returns the fields that hold the state of an instance, including inherited ones. */
    static List<Field> instanceFieldsOf(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0 && !field.isSynthetic()) {
                    fields.add(field);
                }
            }
        }
        return List.copyOf(fields);
    }

    /** Reads a field that has been made accessible. */
    static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException impossible) {
            throw new LinkageError("Failed to read " + field + ", although it was made accessible", impossible);
        }
    }

    private static boolean overridesEquals(Class<?> type) {
        try {
            return type.getMethod("equals", Object.class).getDeclaringClass() != Object.class;
        } catch (NoSuchMethodException impossible) {
            throw new LinkageError(type + " has no equals", impossible);
        }
    }

    @SuppressWarnings("ReferenceEquality") // A shared object needs no comparison.
    private boolean compare(@Nullable Object first, @Nullable Object second) {
        if (first == second) {
            return true;
        } else if (first == null
                || second == null
                || SchemaDescriber.isScalar(first.getClass())
                || path.size() > WireCodec.MAX_NESTING_DEPTH) {
            return Objects.deepEquals(first, second);
        } else if (matched.get(first) == second || !path.add(first)) {
            return true;
        }
        int earlierMatches = matchOrder.size();
        boolean isSame = compareParts(first, second)
                && ADDED_FIELDS.get(first.getClass()).stream().allMatch(field -> hasSameField(field, first, second));
        path.remove(first);
        if (isSame) {
            matched.put(first, second);
            matchOrder.push(first);
        } else {
            while (matchOrder.size() > earlierMatches) {
                matched.remove(matchOrder.pop());
            }
        }
        return isSame;
    }

    @SuppressWarnings("UndefinedEquals") // It is only a shortcut; collections that are not equal are compared below.
    private boolean compareParts(Object first, Object second) {
        if (first instanceof Collection<?> these && second instanceof Collection<?> those) {
            return (areScalars(these) && these.equals(those))
                    || (these instanceof Set
                            ? compareElements(these, sortLike(these, those, element -> element), true)
                            : compareElements(these, those, false));
        } else if (first instanceof Map<?, ?> these && second instanceof Map<?, ?> those) {
            return (areScalars(these.keySet()) && these.keySet().equals(those.keySet()))
                    ? these.entrySet().stream().allMatch(entry -> compare(entry.getValue(), those.get(entry.getKey())))
                    : compareElements(
                            these.entrySet(), sortLike(these.keySet(), those.entrySet(), Map.Entry::getKey), true);
        } else if (first instanceof Map.Entry<?, ?> one && second instanceof Map.Entry<?, ?> other) {
            return compare(one.getKey(), other.getKey()) && compare(one.getValue(), other.getValue());
        } else if (first instanceof Optional<?> one && second instanceof Optional<?> other) {
            return compare(one.orElse(null), other.orElse(null));
        } else if (first instanceof Object[] these && second instanceof Object[] those) {
            return compareElements(Arrays.asList(these), Arrays.asList(those), false);
        } else if (first.getClass().isArray()) {
            return Objects.deepEquals(first, second);
        }
        Converter converter = Converters.find(first.getClass());
        if (converter instanceof DeclaredConverter<?, ?> declared
                && declared.declaration().equality() != null) {
            return declared.declaration().type().isInstance(second) && declared.isSame(first, second);
        }
        // The JDK keeps state in transient fields, as Date does, and Protobuf caches sizes in ordinary ones.
        Optional<List<Field>> fields = FIELDS.get(first.getClass());
        if (fields.isEmpty() || extendsJdkClass(first.getClass()) || HAS_EXACT_EQUALS.get(first.getClass())) {
            return first.equals(second);
        } else if (first.getClass() != second.getClass() && !first.equals(second)) {
            return false;
        }
        for (Field field : fields.get()) {
            if (!hasSameField(field, first, second)
                    && !(fillCaches(first, second) && hasSameField(field, first, second))) {
                return false;
            }
        }
        return true;
    }

    /** Sorts elements by the position of an equal key, where the likeliest counterpart of each is. */
    private static <T extends @Nullable Object> List<T> sortLike(
            Collection<?> keys, Collection<T> elements, Function<T, @Nullable Object> keyOf) {
        Map<@Nullable Object, Integer> positions = new HashMap<>();
        keys.forEach(key -> positions.putIfAbsent(key, positions.size()));
        List<T> sorted = new ArrayList<>(elements);
        sorted.sort(
                Comparator.comparingInt(element -> positions.getOrDefault(keyOf.apply(element), Integer.MAX_VALUE)));
        return sorted;
    }

    /** Scalars can be looked up, so that a large set in another order does not take quadratic time. */
    private static boolean areScalars(Collection<?> values) {
        return values.stream().allMatch(value -> value != null && SchemaDescriber.isScalar(value.getClass()));
    }

    /** An equal object of another class may lack the field, which loses nothing if it is null. */
    private boolean hasSameField(Field field, Object first, Object second) {
        return compare(read(field, first), field.getDeclaringClass().isInstance(second) ? read(field, second) : null);
    }

    /** Immutable classes often cache their hash code or text in a field. Returns whether the objects have the same. */
    private static boolean fillCaches(Object first, Object second) {
        return first.equals(second)
                && first.hashCode() == second.hashCode()
                && Objects.equals(first.toString(), second.toString());
    }

    private static boolean extendsJdkClass(Class<?> type) {
        for (Class<?> owner = type; owner != Object.class && owner != Record.class; owner = owner.getSuperclass()) {
            if (owner.getName().startsWith("java.") || owner.getClassLoader() == null) {
                return true;
            }
        }
        return false;
    }

    private boolean compareElements(Collection<?> first, Collection<?> second, boolean ignoresOrder) {
        if (first.size() != second.size()) {
            return false;
        }
        Deque<Optional<?>> unmatched = new ArrayDeque<>();
        second.forEach(element -> unmatched.add(Optional.ofNullable(element)));
        for (Object element : first) {
            int attempts = ignoresOrder ? unmatched.size() : 1;
            while (!compare(element, unmatched.element().orElse(null))) {
                if (--attempts == 0) {
                    return false;
                }
                unmatched.add(unmatched.remove());
            }
            unmatched.remove();
        }
        return true;
    }
}
