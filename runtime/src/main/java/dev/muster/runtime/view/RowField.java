package dev.muster.runtime.view;

import dev.muster.runtime.View;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.MethodType;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A field of a row class that can be part of a key.
 *
 * @param name the name of its accessor
 * @param type the class of its values, boxed and without {@code Optional}
 */
record RowField<R>(String name, Class<?> type, View.Field<R, ?> accessor) {
    /** Each method reference has a class of its own, and finding its method is slow. */
    private static final ClassValue<AtomicReference<@Nullable RowField<?>>> RESOLVED = new ClassValue<>() {
        @Override
        protected AtomicReference<@Nullable RowField<?>> computeValue(Class<?> lambdaClass) {
            return new AtomicReference<>();
        }
    };

    /**
     * Resolves a field.
     *
     * @throws IllegalArgumentException unless it names a method of the row class whose values can be indexed
     */
    static <R> RowField<R> of(Class<R> rowClass, View.Field<R, ?> field) {
        if (field instanceof NamedField<R, ?> named) {
            return resolve(rowClass, named.name(), field);
        }
        AtomicReference<@Nullable RowField<?>> slot = RESOLVED.get(field.getClass());
        RowField<?> known = slot.get();
        if (known == null) {
            // Not cached, because one adapter class can serve several properties.
            Optional<KotlinPropertyField<R>> property = KotlinPropertyField.of(field);
            if (property.isPresent()) {
                return resolve(rowClass, property.get().name(), property.get());
            }
            known = resolve(rowClass, methodNameOf(rowClass, field), field);
            slot.set(known);
        }
        return new RowField<>(known.name(), known.type(), field);
    }

    private static <R> RowField<R> resolve(Class<R> rowClass, String name, View.Field<R, ?> field) {
        Method method = findAccessor(rowClass, name);
        Class<?> type = MethodType.methodType(method.getReturnType()).wrap().returnType();
        if (type == Optional.class
                && method.getGenericReturnType() instanceof ParameterizedType optional
                && optional.getActualTypeArguments()[0] instanceof Class<?> content) {
            type = content;
        }
        if (!KeyEncoding.supports(type)) {
            throw new IllegalArgumentException(
                    rowClass.getSimpleName() + "::" + name + " cannot be indexed, because it is a "
                            + method.getGenericReturnType().getTypeName()
                            + "; use a string, a number, a boolean, an enum, a UUID, a date, a time or a duration");
        }
        return new RowField<>(method.getName(), type, field);
    }

    /** Returns the method with a name, or the getter of the Kotlin property with that name. */
    static Method findAccessor(Class<?> rowClass, String name) {
        String getter =
                name.isEmpty() ? name : "get" + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
        return Stream.of(name, getter)
                .flatMap(wanted -> Stream.concat(
                                Arrays.stream(rowClass.getDeclaredMethods()), Arrays.stream(rowClass.getMethods()))
                        .filter(method -> method.getName().equals(wanted)))
                .filter(method -> method.getParameterCount() == 0
                        && !method.isBridge()
                        && !Modifier.isStatic(method.getModifiers()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        // Kotlin appends a hash to the getter of a value class.
                        Arrays.stream(rowClass.getMethods())
                                        .anyMatch(method -> method.getName().startsWith(getter + "-"))
                                ? rowClass.getSimpleName() + "::" + name + " cannot be indexed, because it is a value"
                                        + " class; add a property whose getter returns the wrapped value"
                                : rowClass.getSimpleName() + " has no field [" + name + "]"));
    }

    private static String methodNameOf(Class<?> rowClass, View.Field<?, ?> field) {
        String remedy = "a field must be a reference to a method of the row class, such as " + rowClass.getSimpleName()
                + "::name, or View.Field.named(\"name\")";
        try {
            Method writeReplace = field.getClass().getDeclaredMethod("writeReplace");
            writeReplace.setAccessible(true);
            if (writeReplace.invoke(field) instanceof SerializedLambda lambda
                    && lambda.getCapturedArgCount() == 0
                    && lambda.getImplMethodKind() != MethodHandleInfo.REF_invokeStatic
                    && lambda.getImplMethodSignature().startsWith("()")) {
                return lambda.getImplMethodName();
            }
        } catch (ReflectiveOperationException | RuntimeException unusable) {
            throw new IllegalArgumentException(remedy + "; in a named module, open the package to Muster", unusable);
        }
        throw new IllegalArgumentException(remedy + ", and not a lambda");
    }

    /**
     * Encodes a value of this field.
     *
     * @throws IllegalArgumentException if it has another type
     */
    byte[] encode(@Nullable Object value) {
        Object content = value instanceof Optional<?> optional ? optional.orElse(null) : value;
        if (content != null && !type.isInstance(content)) {
            throw new IllegalArgumentException("a value of the field [" + name + "] must have the type "
                    + type.getSimpleName() + ", had " + content.getClass().getSimpleName());
        }
        return KeyEncoding.encode(content);
    }

    /** Describes everything that the encoding of this field depends on. */
    String describe() {
        return name + ":"
                + (type.isEnum()
                        ? Arrays.stream(type.getEnumConstants())
                                .map(constant -> ((Enum<?>) constant).name())
                                .toList()
                        : type.getName());
    }
}
