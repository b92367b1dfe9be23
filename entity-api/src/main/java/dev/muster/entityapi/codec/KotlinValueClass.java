package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.KotlinMetadata.Kind;
import dev.muster.entityapi.codec.KotlinMetadata.Parameter;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.util.List;

/**
 * Reflective access to a Kotlin {@code @JvmInline value class}, which is encoded as the value that it wraps. The
 * compiler already inlines the value into most properties. This class handles the boxed form, which occurs in lists,
 * map keys and replies. Decoding does not run the {@code init} block in either form.
 */
public record KotlinValueClass(Field valueField, Constructor<?> boxConstructor) implements Converter {
    private static final ClassValue<KotlinValueClass> CACHE = new ClassValue<>() {
        @Override
        protected KotlinValueClass computeValue(Class<?> type) {
            try {
                Field valueField = type.getDeclaredField(
                        KotlinMetadata.of(type).parameters().get(0).name());
                Constructor<?> boxConstructor = type.getDeclaredConstructor(valueField.getType());
                valueField.setAccessible(true);
                boxConstructor.setAccessible(true);
                return new KotlinValueClass(valueField, boxConstructor);
            } catch (ReflectiveOperationException | InaccessibleObjectException failure) {
                throw new IllegalArgumentException(
                        WireNames.displayName(type) + " cannot be serialized: " + failure, failure);
            }
        }
    };

    public static boolean isValueClass(Class<?> type) {
        return KotlinMetadata.of(type).kind() == Kind.VALUE_CLASS;
    }

    static KotlinValueClass of(Class<?> type) {
        return CACHE.get(type);
    }

    /** Rejects a value class whose wrapped value alone would be ambiguous or misleading. */
    static void requireSupported(Class<?> type, String location) {
        String messagePrefix = location + " cannot be serialized: it is or contains " + type.getName();
        if (type.getName().startsWith("kotlin.")) {
            throw new IllegalArgumentException(messagePrefix + ", whose representation is internal to Kotlin;"
                    + " use java.time.Duration, a signed number or a sealed interface of your own");
        }
        List<Parameter> parameters = KotlinMetadata.of(type).parameters();
        if (parameters.size() != 1 || parameters.get(0).isNullable()) {
            throw new IllegalArgumentException(
                    messagePrefix + ", a value class that does not wrap one non-null value; make it a data class");
        }
        KotlinMetadata.loadClass(parameters.get(0).className(), type)
                .filter(KotlinValueClass::isValueClass)
                .ifPresent(inner -> requireSupported(inner, location));
    }

    @Override
    public void requireUsable(String location) {
        requireSupported(valueField.getDeclaringClass(), location);
    }

    @Override
    public JavaType supportedType(JavaType owner) {
        return WireCodec.typeFactory().resolveMemberType(valueField.getGenericType(), owner.getBindings());
    }

    @Override
    public Object toSupported(Object boxed) {
        try {
            return valueField.get(boxed);
        } catch (IllegalAccessException impossible) {
            throw new LinkageError("Failed to read " + valueField + ", although it was made accessible", impossible);
        }
    }

    @Override
    public Object fromSupported(Object value) {
        try {
            return boxConstructor.newInstance(value);
        } catch (ReflectiveOperationException impossible) {
            throw new LinkageError(
                    "Failed to call " + boxConstructor + ", although it only assigns a field", impossible);
        }
    }
}
