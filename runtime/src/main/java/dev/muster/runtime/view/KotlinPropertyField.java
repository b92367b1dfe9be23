package dev.muster.runtime.view;

import dev.muster.runtime.View;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A field that Kotlin code has written as a property reference, such as {@code Row::seller}. The compiler converts it to
 * an adapter whose only field is the reference, which has a name even without {@code kotlin-reflect}.
 *
 * @param getter the method {@code get} of the reference
 */
record KotlinPropertyField<R>(String name, View.Field<R, ?> adapter, Object reference, Method getter)
        implements View.Field<R, @Nullable Object> {
    /** Returns the property that a field refers to, or empty if it is anything else. */
    static <R> Optional<KotlinPropertyField<R>> of(View.Field<R, ?> field) {
        List<Field> captured = Arrays.stream(field.getClass().getDeclaredFields())
                .filter(candidate -> !Modifier.isStatic(candidate.getModifiers()))
                .toList();
        if (captured.size() != 1 || !captured.get(0).trySetAccessible()) {
            return Optional.empty();
        }
        try {
            Object reference = captured.get(0).get(field);
            Class<?> property = Class.forName(
                    "kotlin.reflect.KProperty1", false, field.getClass().getClassLoader());
            if (!property.isInstance(reference)) {
                return Optional.empty();
            }
            String name = (String) property.getMethod("getName").invoke(reference);
            return Optional.of(
                    new KotlinPropertyField<>(name, field, reference, property.getMethod("get", Object.class)));
        } catch (ReflectiveOperationException notKotlin) {
            return Optional.empty();
        }
    }

    /** A lambda that captures a property reference looks like the adapter, and only its results reveal it. */
    @Override
    @SuppressWarnings("NullAway") // NullAway ignores the nullable type argument of the interface.
    public @Nullable Object valueOf(R row) {
        Object value = adapter.valueOf(row);
        try {
            if (!Objects.equals(value, getter.invoke(reference, row))) {
                throw new IllegalArgumentException(
                        "the field [" + name + "] must be a reference to a property, and not a lambda");
            }
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException("Failed to read the field [" + name + "]", failed);
        }
        return value;
    }
}
