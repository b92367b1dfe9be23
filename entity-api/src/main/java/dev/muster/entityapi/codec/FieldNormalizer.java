package dev.muster.entityapi.codec;

import java.lang.reflect.Field;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives the fields of beans the values that a restart would read: an empty {@code Optional} for null, and a date of the
 * declared class. Unlike a decoded copy, the beans keep their transient fields. Sets and the keys of maps are left alone,
 * because their hash codes must not change.
 */
public final class FieldNormalizer {
    /** A child may refer back to its parent. */
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    private FieldNormalizer() {}

    /** Changes a state in place, and takes the values from its decoded copy. */
    public static void normalize(Object state, Object copy) {
        new FieldNormalizer().visit(state, copy);
    }

    private void visit(@Nullable Object state, @Nullable Object copy) {
        if (state instanceof Optional<?> own && copy instanceof Optional<?> other) {
            visit(own.orElse(null), other.orElse(null));
        } else if (state instanceof List<?> own && copy instanceof List<?> other && own.size() == other.size()) {
            Iterator<?> others = other.iterator();
            own.forEach(element -> visit(element, others.next()));
        } else if (state instanceof Map<?, ?> own && copy instanceof Map<?, ?> other) {
            Map<?, ?> byKey = new HashMap<>(other);
            own.forEach((key, value) -> visit(value, byKey.get(key)));
        } else if (state != null && copy != null && state.getClass() == copy.getClass()) {
            normalizeFields(state, copy);
        }
    }

    private void normalizeFields(Object owner, Object copy) {
        ObjectLayout layout = ObjectLayout.of(owner.getClass());
        if (layout.isConverted() || !visited.add(owner)) {
            return;
        }
        for (Field field : layout.variables()) {
            Object own = FieldComparison.read(field, owner);
            Object read = FieldComparison.read(field, copy);
            boolean isNullOptional = own == null
                    && read != null
                    && OptionalModule.isOptional(read.getClass())
                    && OptionalModule.isEmptyOptional(read);
            if (isNullOptional || (own instanceof Date && read instanceof Date && own.getClass() != read.getClass())) {
                try {
                    field.set(owner, read);
                } catch (IllegalAccessException impossible) {
                    throw new LinkageError("Failed to assign " + field + ", although it is accessible", impossible);
                }
            }
        }
        for (ObjectLayout.Link link : layout.links()) {
            if (!link.isTransient()) {
                visit(FieldComparison.read(link.field(), owner), FieldComparison.read(link.field(), copy));
            }
        }
    }
}
