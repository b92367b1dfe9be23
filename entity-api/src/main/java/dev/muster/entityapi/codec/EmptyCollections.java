package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides for which components an empty collection is no value. The decoder reads such a component as empty if it is
 * missing, so a release that lacks it loses nothing by dropping it. Any other empty collection gets one of the
 * {@link PresenceMarks}. A {@code byte[]} and a {@code char[]} are encoded as single values, and are not collections.
 */
final class EmptyCollections {
    private static final Cbor EMPTY_ARRAY = WireCodec.encodeTree(JsonNodeFactory.instance.arrayNode());
    private static final Cbor EMPTY_MAP = WireCodec.encodeTree(JsonNodeFactory.instance.objectNode());

    private EmptyCollections() {}

    /** Returns whether a component is declared as a collection, and is not nullable. */
    static boolean isEmptyWhenMissing(Component component) {
        return isCollection(component.type()) && !isNullable(component);
    }

    private static boolean isCollection(Class<?> type) {
        return (type.isArray() && type != byte[].class && type != char[].class)
                || Collection.class.isAssignableFrom(type)
                || Map.class.isAssignableFrom(type);
    }

    /** Accepts the annotation on the field or on its accessor, because only one of them may have it. */
    static boolean isNullable(Component component) {
        String name = component.name();
        return KotlinMetadata.hasNullableParameter(component.owner(), name)
                || Stream.of(
                                Stream.of(component.reader()),
                                FieldComparison.instanceFieldsOf(component.owner()).stream()
                                        .filter(field -> field.getName().equals(name)),
                                Stream.of(component.owner().getMethods())
                                        .filter(method -> method.getName().equalsIgnoreCase("get" + name)))
                        .<Member>flatMap(members -> members)
                        .anyMatch(EmptyCollections::isAnnotatedAsNullable);
    }

    private static boolean isAnnotatedAsNullable(Member member) {
        return member instanceof Method getter
                ? Nullability.of(getter.getAnnotatedReturnType()).isNullable()
                        || Nullability.hasNullable(getter.getAnnotations())
                : Nullability.of(((Field) member).getAnnotatedType()).isNullable()
                        || Nullability.hasNullable(((Field) member).getAnnotations());
    }

    /** Returns the encoding without elements of a type that is encoded as a collection, and null for any other type. */
    static @Nullable Cbor emptyEncodingOf(JavaType type) {
        Converter converter = Converters.find(type);
        JavaType content = converter == null ? OptionalModule.valueTypeOf(type) : converter.supportedType(type);
        if (content != null) {
            return emptyEncodingOf(content);
        }
        return !isCollection(type.getRawClass()) ? null : type.isMapLikeType() ? EMPTY_MAP : EMPTY_ARRAY;
    }
}
