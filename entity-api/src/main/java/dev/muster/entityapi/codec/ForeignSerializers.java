package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.entityapi.spi.Redaction;
import java.lang.reflect.Method;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a reply that an application's own mapper would write with a serializer, a mix-in or a modifier, because Muster
 * would send what those mask or omit. The format of numbers and times does not count, and a class with a conversion is
 * sent as that conversion says. The mapper is called by reflection, because it may be one of Jackson 3.
 */
public final class ForeignSerializers {
    private final @Nullable Object serializers;
    private final Set<JavaType> visited = new HashSet<>();

    private ForeignSerializers(@Nullable Object serializers) {
        this.serializers = serializers;
    }

    /** Throws {@link IllegalArgumentException} if the mapper would write an exposed part of a type in its own way. */
    public static void requireNone(JavaType type, Object mapper) {
        Object serializers = mapper instanceof ObjectMapper second
                ? second.getSerializerProviderInstance()
                : call(mapper, "_serializationContext");
        new ForeignSerializers(serializers).visit(type);
    }

    private void visit(@Nullable JavaType type) {
        if (type == null || !visited.add(type)) {
            return;
        } else if (type.getContentType() != null) {
            visit(type.getKeyType());
            visit(type.getContentType());
            return;
        }
        Class<?> raw = type.getRawClass();
        if (Converters.find(type) != null || Redaction.isMaskedForAllMappers(raw)) {
            return;
        } else if (raw == String.class || raw.isEnum() || Component.isRecordLike(raw)) {
            Object serializer = findSerializer(raw);
            if (serializer != null && !isStandard(serializer, "Bean|Enum|Iterable|Unknown|^String")) {
                throw newRefusal(raw, "writes it with " + serializer.getClass().getName());
            } else if (serializer != null && Component.isRecordLike(raw)) {
                visitProperties(type, serializer);
            }
        } else if (WireNames.isSealedHierarchy(raw)) {
            WireNames.leafSubtypes(raw)
                    .forEach(leaf -> visit(WireCodec.typeFactory().constructSpecializedType(type, leaf)));
        }
    }

    private void visitProperties(JavaType type, Object serializer) {
        Class<?> raw = type.getRawClass();
        Map<String, Object> writers = new HashMap<>();
        if (call(serializer, "properties") instanceof Iterator<?> properties) {
            properties.forEachRemaining(writer -> {
                writers.put(normalize(call(writer, "getName")), writer);
                writers.put(normalize(call(call(writer, "getMember"), "getName")), writer);
            });
        }
        for (Component component : Component.listOf(raw)) {
            if (!ExposedProperties.isSent(raw, WireNames.nameOf(component))) {
                continue;
            }
            Object writer = writers.getOrDefault(
                    normalize(component.reader().getName()), writers.get(normalize(component.name())));
            visit(component.resolveType(type));
            if (writer == null ? !type.isTypeOrSubTypeOf(Iterable.class) : !isOrdinary(writer, component.type())) {
                throw newRefusal(raw, "omits or changes its property " + component.name());
            }
        }
    }

    private boolean isOrdinary(Object writer, Class<?> type) {
        Object assigned = call(writer, "getSerializer");
        Object usual = findSerializer(type);
        return isStandard(writer, "")
                && (assigned == null
                        || isStandard(assigned, "^(?!Null|StdDelegating|StdConverting)")
                        || (usual != null && usual.getClass() == assigned.getClass()));
    }

    private static boolean isStandard(Object part, String namePattern) {
        return part.getClass().getName().matches("(com\\.fasterxml|tools)\\.jackson\\..*")
                && Pattern.compile(namePattern)
                        .matcher(part.getClass().getSimpleName())
                        .find();
    }

    /** Reduces the name of a getter, a field or a property to what the three have in common. */
    private static String normalize(@Nullable Object name) {
        return String.valueOf(name)
                .replaceAll("^(get|is)(?=[A-Z])|[-$].*|_", "")
                .toLowerCase(Locale.ROOT);
    }

    private @Nullable Object findSerializer(Class<?> type) {
        return call(serializers, "findValueSerializer", type);
    }

    /** Returns null if the method fails, as it does for a class that the mapper cannot write at all. */
    private static @Nullable Object call(@Nullable Object target, String name, Class<?>... arguments) {
        try {
            Class<?>[] parameters =
                    Collections.nCopies(arguments.length, Class.class).toArray(Class<?>[]::new);
            Method method = target == null ? null : target.getClass().getMethod(name, parameters);
            return method != null && method.trySetAccessible() ? method.invoke(target, (Object[]) arguments) : null;
        } catch (ReflectiveOperationException unsupported) {
            return null;
        }
    }

    private static IllegalArgumentException newRefusal(Class<?> type, String problem) {
        return new IllegalArgumentException(
                type.getName() + " cannot be sent as JSON, because the application's mapper "
                        + problem
                        + ", and Muster does not use that mapper. Expose a separate record, or use your own mapper in a"
                        + " route or a controller");
    }
}
