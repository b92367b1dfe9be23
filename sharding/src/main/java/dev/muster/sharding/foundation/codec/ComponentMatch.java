package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.UnserializableMessage;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;

/**
 * How the components of a stored value, including those of nested records, match the type that it will be decoded as.
 * The constants are ordered from best to worst.
 */
enum ComponentMatch {
    /** The value has exactly the components of the type. */
    EXACT,
    /** The value has all components of the type, and additional ones. */
    EXTRA,
    /** The value lacks at least one component of the type. */
    MISSING;

    private static final String TYPE_PROPERTY = "@type";

    static ComponentMatch compare(JavaType type, Cbor stored) {
        try {
            return compare(type, WireCodec.readTree(stored.bytes()));
        } catch (UnserializableMessage malformed) {
            return MISSING;
        }
    }

    private static ComponentMatch compare(JavaType type, JsonNode value) {
        Class<?> raw = type.getRawClass();
        if (value.isNull()) {
            return EXACT;
        }
        if (Component.isRecordLike(raw)) {
            return value.isObject() ? compareRecord(type, value) : MISSING;
        }
        if (WireNames.isSealedHierarchy(raw) && value.isObject()) {
            return compareSubtype(type, value);
        }
        JavaType content = SchemaDescriber.wrappedType(type);
        if (content != null) {
            return compare(content, value);
        }
        ComponentMatch match = EXACT;
        if (type.isContainerType()) {
            for (JsonNode element : value) {
                match = match.worstOf(compare(type.getContentType(), element));
            }
        }
        return match;
    }

    private static ComponentMatch compareRecord(JavaType type, JsonNode value) {
        ComponentMatch match = EXACT;
        Set<String> names = new HashSet<>(Set.of(TYPE_PROPERTY));
        for (Component component : Component.listOf(type.getRawClass())) {
            JsonNode stored = value.get(WireNames.nameOf(component));
            if (stored == null) {
                return MISSING;
            }
            names.add(WireNames.nameOf(component));
            match = match.worstOf(compare(component.resolveType(type), stored));
        }
        for (Iterator<String> stored = value.fieldNames(); stored.hasNext(); ) {
            match = match.worstOf(names.contains(stored.next()) ? EXACT : EXTRA);
        }
        return match;
    }

    private static ComponentMatch compareSubtype(JavaType sealedType, JsonNode value) {
        String name = value.path(TYPE_PROPERTY).asText();
        return WireNames.leafSubtypes(sealedType.getRawClass()).stream()
                .filter(leaf -> WireNames.nameOf(leaf).equals(name))
                .findFirst()
                .map(leaf -> compare(WireCodec.typeFactory().constructSpecializedType(sealedType, leaf), value))
                .orElse(MISSING);
    }

    private ComponentMatch worstOf(ComponentMatch other) {
        return compareTo(other) < 0 ? other : this;
    }
}
