package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.Wire;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One serialized field of a record-like class: a component of a Java record, a constructor property of a Kotlin data
 * class, or a property of a bean. A Kotlin object is record-like and has no components.
 *
 * @param reader the accessor, getter or field from which the value is read; always the field for Kotlin
 * @param explicitName the name given with {@link Wire}; empty if there is none
 */
public record Component(Class<?> owner, String name, Member reader, String explicitName, Presence presence) {
    private static final ClassValue<List<Component>> CACHE = new ClassValue<>() {
        @Override
        protected List<Component> computeValue(Class<?> type) {
            return type.isRecord()
                    ? readRecordComponents(type)
                    : RecordLikeClass.of(type).components();
        }
    };

    /** How a component treats a missing value. The suffix is appended to the component's type in a protocol line. */
    enum Presence {
        /**
         * A Java component, or a non-null Kotlin property with a default. It accepts a missing value and is not
         * declared nullable.
         */
        LENIENT(""),
        /** A nullable Kotlin property. */
        NULLABLE("?"),
        /** A non-null Kotlin property without a default. */
        REQUIRED("!");

        private final String suffix;

        Presence(String suffix) {
            this.suffix = suffix;
        }

        String suffix() {
            return suffix;
        }
    }

    /** Returns whether a class is a record, a Kotlin data class, a Kotlin object or a bean. */
    public static boolean isRecordLike(Class<?> type) {
        return type.isRecord() || KotlinClass.isDataClassOrObject(type) || BeanClass.isBean(type);
    }

    /**
     * Returns the components of a record-like class in declaration order.
     *
     * @throws IllegalArgumentException if a Kotlin class has state outside its constructor properties
     */
    static List<Component> listOf(Class<?> type) {
        return CACHE.get(type);
    }

    Class<?> type() {
        return reader instanceof Method getter ? getter.getReturnType() : ((Field) reader).getType();
    }

    /** Returns null if the value is read from a field. */
    @Nullable
    Method accessor() {
        return reader instanceof Method getter ? getter : null;
    }

    String ownerName() {
        return WireNames.displayName(owner);
    }

    /** Returns the component's type, with the type arguments of {@code ownerType} filled in. */
    JavaType resolveType(JavaType ownerType) {
        Type generic =
                reader instanceof Method getter ? getter.getGenericReturnType() : ((Field) reader).getGenericType();
        JavaType declaring = Objects.requireNonNullElse(ownerType.findSuperType(reader.getDeclaringClass()), ownerType);
        // Unlike the shared factory, this one caches generic types, which matters when a snapshot is compared.
        return Mappers.of(ownerType).wire().getTypeFactory().resolveMemberType(generic, declaring.getBindings());
    }

    boolean isMutable() {
        return !owner.isRecord() && (BeanClass.isBean(owner) || !Modifier.isFinal(reader.getModifiers()));
    }

    @Nullable
    Object readValue(Object instance) {
        try {
            return reader instanceof Method getter ? getter.invoke(instance) : ((Field) reader).get(instance);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("component " + name() + " of " + ownerName() + " cannot be read", failure);
        }
    }

    /**
     * Returns the {@link Wire} name on a parameter of the constructor with these parameter types, or an empty string if
     * there is none. If a property's type is a value class, Kotlin puts the annotations on a synthetic copy of the
     * constructor that has one extra parameter.
     */
    static String findExplicitName(Class<?> type, Class<?>[] parameterTypes, int index) {
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            int count = constructor.getParameterCount() - (constructor.isSynthetic() ? 1 : 0);
            if (count == parameterTypes.length
                    && Arrays.equals(constructor.getParameterTypes(), 0, count, parameterTypes, 0, count)) {
                Wire wire = constructor.getParameters()[index].getAnnotation(Wire.class);
                if (wire != null) {
                    return wire.value();
                }
            }
        }
        return "";
    }

    private static List<Component> readRecordComponents(Class<?> type) {
        RecordComponent[] declared = type.getRecordComponents();
        Class<?>[] types = Arrays.stream(declared).map(RecordComponent::getType).toArray(Class<?>[]::new);
        List<Component> components = new ArrayList<>();
        for (int index = 0; index < declared.length; index++) {
            RecordComponent component = declared[index];
            Wire wire = component.getAnnotation(Wire.class);
            Method accessor = component.getAccessor();
            try {
                accessor.setAccessible(true);
                components.add(new Component(
                        type,
                        component.getName(),
                        accessor,
                        wire == null ? findExplicitName(type, types, index) : wire.value(), // @JvmRecord
                        Presence.LENIENT));
            } catch (InaccessibleObjectException inaccessible) {
                throw new IllegalArgumentException(
                        WireNames.displayName(type) + " cannot be serialized: " + inaccessible.getMessage(),
                        inaccessible);
            }
        }
        return List.copyOf(components);
    }
}
