package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * How the objects of a class can be changed in place, for code that walks a state.
 *
 * @param links the fields that can lead to a mutable object
 * @param variables the fields that are neither final nor transient
 * @param transients the transient fields that are not final
 * @param isConverted whether the fields are the class's own matter, because a converter encodes it
 */
record ObjectLayout(Kind kind, List<Link> links, List<Field> variables, List<Field> transients, boolean isConverted) {
    private static final ClassValue<ObjectLayout> CACHE = new ClassValue<>() {
        @Override
        protected ObjectLayout computeValue(Class<?> type) {
            return inspect(type);
        }
    };

    enum Kind {
        IMMUTABLE,
        /** A modifiable collection or an array. */
        CONTAINER,
        /** An object that can be changed through a field or a method. */
        MUTABLE,
        /** An object with variable fields but no evident mutator, which is normally used as a value. */
        VALUE,
        /** A converted class of the JDK, whose fields cannot be read. */
        OPAQUE
    }

    record Link(Field field, JavaType type, boolean hasMutableElements) {
        boolean isTransient() {
            return Modifier.isTransient(field.getModifiers());
        }
    }

    static ObjectLayout of(Class<?> type) {
        return CACHE.get(type);
    }

    private static ObjectLayout inspect(Class<?> type) {
        if (type.isArray() || Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type)) {
            boolean isReadOnly = !type.isArray()
                    && Stream.of(ArrayList.class, HashMap.class, HashSet.class)
                            .noneMatch(base -> base.isAssignableFrom(type))
                    && type.getName().matches(".*(Immutable|Unmodifiable|Empty|Singleton|Persistent).*");
            return withoutFields(isReadOnly ? Kind.IMMUTABLE : Kind.CONTAINER);
        }
        Converter converter = Converters.find(type);
        if (converter instanceof ProtobufConverter || (converter == null && !Component.isRecordLike(type))) {
            return withoutFields(Kind.IMMUTABLE);
        }
        List<Link> links = new ArrayList<>();
        List<Field> variables = new ArrayList<>();
        List<Field> transients = new ArrayList<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers()) || field.isSynthetic()) {
                    continue;
                } else if (!field.trySetAccessible()) {
                    return withoutFields(converter == null ? Kind.IMMUTABLE : Kind.OPAQUE);
                }
                JavaType declared = WireCodec.typeFactory().constructType(field.getGenericType());
                if (mayBeMutable(declared)) {
                    links.add(new Link(field, declared, mayHaveMutableElements(declared)));
                }
                if (!Modifier.isFinal(field.getModifiers())) {
                    (Modifier.isTransient(field.getModifiers()) ? transients : variables).add(field);
                }
            }
        }
        return new ObjectLayout(
                kindOf(type, variables),
                List.copyOf(links),
                List.copyOf(variables),
                List.copyOf(transients),
                converter != null);
    }

    private static ObjectLayout withoutFields(Kind kind) {
        return new ObjectLayout(kind, List.of(), List.of(), List.of(), kind == Kind.OPAQUE);
    }

    private static boolean mayHaveMutableElements(JavaType type) {
        return type.getContentType() == null
                || mayBeMutable(type.getContentType())
                || (type.getKeyType() != null && mayBeMutable(type.getKeyType()));
    }

    private static boolean mayBeMutable(JavaType type) {
        try {
            return !SchemaDescriber.isDeeplyImmutable(type);
        } catch (IllegalArgumentException unsupported) { // A field that is not stored may have any type.
            return false;
        }
    }

    private static Kind kindOf(Class<?> type, List<Field> variables) {
        if (variables.isEmpty()) {
            return Kind.IMMUTABLE;
        }
        boolean isOpen = variables.stream()
                .anyMatch(field -> !Modifier.isPrivate(field.getModifiers()) || hasMutator(field.getDeclaringClass()));
        return isOpen || hasMutator(type) ? Kind.MUTABLE : Kind.VALUE;
    }

    private static boolean hasMutator(Class<?> type) {
        return Arrays.stream(type.getDeclaredMethods())
                .filter(method -> (method.getModifiers() & (Modifier.STATIC | Modifier.PRIVATE)) == 0)
                .anyMatch(method ->
                        method.getReturnType() == void.class || method.getName().startsWith("set"));
    }
}
