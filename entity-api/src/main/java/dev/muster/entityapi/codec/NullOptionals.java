package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds a null in the place of an {@code Optional}, which the decoder would read as an empty one. Thread safe. */
public final class NullOptionals {
    private static final ClassValue<List<Place>> PLACES = new ClassValue<>() {
        @Override
        protected List<Place> computeValue(Class<?> type) {
            JavaType owner = WireCodec.typeFactory().constructType(type);
            return (Component.isRecordLike(type) ? Component.listOf(type) : List.<Component>of())
                    .stream()
                            .map(component -> new Place(component, component.resolveType(owner)))
                            .filter(place -> SchemaDescriber.contains(
                                    place.type(),
                                    part -> WireCodec.isOptional(part) || part.isJavaLangObject(), // A type parameter
                                    new HashSet<>()))
                            .toList();
        }
    };

    private record Place(Component component, JavaType type) {}

    private NullOptionals() {}

    public static boolean canOccurIn(JavaType type) {
        return SchemaDescriber.contains(type, WireCodec::isOptional, new HashSet<>());
    }

    /** Names the place of the first such null, or returns null. A value that is too deep to be encoded counts as one. */
    public static @Nullable String find(@Nullable Object value, JavaType type) {
        return find(value, type, null, 0);
    }

    private static @Nullable String find(
            @Nullable Object value, @Nullable JavaType type, @Nullable Component via, int depth) {
        JavaType content = type == null ? null : type.getContentType();
        if ((value == null && type != null && WireCodec.isOptional(type)) || depth > 2 * WireCodec.MAX_NESTING_DEPTH) {
            return via == null ? "it" : "the component " + via.name() + " of " + via.ownerName();
        } else if (value instanceof Optional<?> optional) {
            return find(optional.orElse(null), content, via, depth + 1);
        } else if (value instanceof Collection<?> elements) {
            return findAmong(elements, content, via, depth);
        } else if (value instanceof Map<?, ?> map) {
            String inKey = findAmong(map.keySet(), null, via, depth);
            return inKey == null ? findAmong(map.values(), content, via, depth) : inKey;
        } else if (value instanceof Object[] elements) {
            return findAmong(Arrays.asList(elements), content, via, depth);
        } else if (value == null) {
            return null;
        }
        List<Place> places = PLACES.get(value.getClass());
        String found = null;
        for (int index = 0; found == null && index < places.size(); index++) {
            Component component = places.get(index).component();
            found = find(component.readValue(value), places.get(index).type(), component, depth + 1);
        }
        return found;
    }

    private static @Nullable String findAmong(
            Collection<?> elements, @Nullable JavaType type, @Nullable Component via, int depth) {
        for (Object element : elements) {
            String found = find(element, type, via, depth + 1);
            if (found != null) {
                return found;
            }
        }
        return null;
    }
}
