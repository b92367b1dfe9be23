package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.Conversion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the {@link Converter} of a class. Thread safe. */
public final class Converters {
    private static final String PROTOBUF_MESSAGE = "com.google.protobuf.MessageLite";

    private static final ClassValue<Optional<Converter>> CACHE = new ClassValue<>() {
        @Override
        protected Optional<Converter> computeValue(Class<?> type) {
            return Optional.ofNullable(search(type));
        }
    };

    private Converters() {}

    /**
     * Returns the converter of a class, or null if it has none.
     *
     * @throws IllegalArgumentException if the application's declarations are invalid
     */
    public static @Nullable Converter find(Class<?> type) {
        return CACHE.get(type).orElse(null);
    }

    /** Returns the converter of a declared type, which for a map depends on its keys. */
    public static @Nullable Converter find(JavaType type) {
        Converter converter = find(type.getRawClass());
        return converter == null && MapEntries.appliesTo(type) ? new MapEntries(type) : converter;
    }

    /**
     * Returns the converter for code that walks a value without its declared type. A converted collection is walked
     * like any other, because its conversion may return the same object.
     */
    static @Nullable Converter findForValue(Object value) {
        return value instanceof Collection || value instanceof Map ? null : find(value.getClass());
    }

    private static @Nullable Converter search(Class<?> type) {
        if (SchemaDescriber.isScalar(type) || type.isArray()) {
            return null;
        } else if (KotlinValueClass.isValueClass(type)) {
            return KotlinValueClass.of(type);
        }
        Set<Class<?>> supertypes = new LinkedHashSet<>();
        collectSupertypes(type, supertypes);
        List<Conversion.Mapped<?, ?>> declared = new ArrayList<>();
        for (Class<?> supertype : supertypes) {
            if (Mappers.declarationsFor(supertype).find(supertype) instanceof Conversion.Mapped<?, ?> mapped) {
                declared.add(mapped);
            }
        }
        if (declared.size() > 1) {
            throw new IllegalArgumentException(type.getName() + " has two conversions, those of "
                    + declared.get(0).type().getName() + " and "
                    + declared.get(1).type().getName()
                    + "; remove one of them");
        } else if (declared.size() == 1) {
            return new DeclaredConverter<>(declared.get(0), type);
        } else if (DateConverter.appliesTo(type)) {
            return new DateConverter(type);
        }
        for (Class<?> supertype : supertypes) {
            if (supertype.getName().equals(PROTOBUF_MESSAGE)) { // by name, because the library is optional
                return ProtobufConverter.of(type);
            } else if (JsonNodeConverter.isNodeClass(supertype)) {
                return new JsonNodeConverter(supertype, type);
            }
        }
        return null;
    }

    private static void collectSupertypes(@Nullable Class<?> type, Set<Class<?>> found) {
        if (type != null && found.add(type)) {
            collectSupertypes(type.getSuperclass(), found);
            for (Class<?> implemented : type.getInterfaces()) {
                collectSupertypes(implemented, found);
            }
        }
    }
}
