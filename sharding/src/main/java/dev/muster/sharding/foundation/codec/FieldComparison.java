package dev.muster.sharding.foundation.codec;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;

/**
 * Compares two objects of any class, to find data that a conversion has lost. They are the same if they are equal, or
 * if their fields are the same, so a class does not need {@code equals}. Transient fields are ignored. Not thread safe.
 */
final class FieldComparison {
    private static final ClassValue<Optional<List<Field>>> FIELDS = new ClassValue<>() {
        @Override
        protected Optional<List<Field>> computeValue(Class<?> type) {
            List<Field> fields = instanceFieldsOf(type);
            return fields.stream().allMatch(Field::trySetAccessible) ? Optional.of(fields) : Optional.empty();
        }
    };

    /** The objects that are being compared. Meeting one again closes a cycle. */
    private final Set<Object> path = Collections.newSetFromMap(new IdentityHashMap<>());

    private FieldComparison() {}

    static boolean isSame(@Nullable Object first, @Nullable Object second) {
        return new FieldComparison().compare(first, second);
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

    private boolean compare(@Nullable Object first, @Nullable Object second) {
        if (Objects.deepEquals(first, second)) {
            return true;
        } else if (first == null || second == null || path.size() > WireCodec.MAX_NESTING_DEPTH) {
            return false;
        } else if (!path.add(first)) {
            return true;
        }
        boolean isSame = compareParts(first, second);
        path.remove(first);
        return isSame;
    }

    private boolean compareParts(Object first, Object second) {
        if (first instanceof Collection<?> these && second instanceof Collection<?> those) {
            return compareElements(these, those, these instanceof Set);
        } else if (first instanceof Map<?, ?> these && second instanceof Map<?, ?> those) {
            return compareElements(these.entrySet(), those.entrySet(), true);
        } else if (first instanceof Map.Entry<?, ?> one && second instanceof Map.Entry<?, ?> other) {
            return compare(one.getKey(), other.getKey()) && compare(one.getValue(), other.getValue());
        } else if (first instanceof Optional<?> one && second instanceof Optional<?> other) {
            return compare(one.orElse(null), other.orElse(null));
        } else if (first instanceof Object[] these && second instanceof Object[] those) {
            return compareElements(Arrays.asList(these), Arrays.asList(those), false);
        } else if (first.getClass() != second.getClass() || first.getClass().isArray()) {
            return false;
        } else if (Converters.find(first.getClass()) instanceof DeclaredConverter<?, ?> converter
                && converter.declaration().equality() != null) {
            return converter.isSame(first, second);
        }
        // The JDK keeps state in transient fields, as Date does, so only equals can compare its classes.
        Optional<List<Field>> fields = FIELDS.get(first.getClass());
        return (first.getClass() == Object.class || !extendsJdkClass(first.getClass()))
                && fields.isPresent()
                && fields.get().stream().allMatch(field -> compare(read(field, first), read(field, second)));
    }

    private static boolean extendsJdkClass(Class<?> type) {
        for (Class<?> owner = type; owner != Object.class && owner != Record.class; owner = owner.getSuperclass()) {
            if (owner.getName().startsWith("java.")) {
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
