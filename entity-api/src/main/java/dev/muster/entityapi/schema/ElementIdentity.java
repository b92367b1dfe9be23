package dev.muster.entityapi.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Finds encoded elements or keys that are equal for a reader, which ignores the components that it does not have. */
final class ElementIdentity {
    private ElementIdentity() {}

    static boolean hasDuplicates(EntitySchema reader, SchemaType setType, JsonNode elements) {
        SchemaType element = setType.arguments().get(0);
        if (element.name().equals(ValueShape.Struct.MAP_ENTRY)) {
            Set<Object> keys = new HashSet<>();
            elements.forEach(entry -> keys.add(identityOf(reader, element, entry, true)));
            return keys.size() < elements.size();
        }
        return identityOf(reader, setType, elements) instanceof Set<?> distinct && distinct.size() < elements.size();
    }

    static boolean hasDuplicateKeys(EntitySchema reader, SchemaType keyType, JsonNode map) {
        Set<Object> keys = new HashSet<>();
        map.fieldNames().forEachRemaining(key -> keys.add(identityOf(reader, keyType, TextNode.valueOf(key))));
        return keys.size() < map.size();
    }

    private static Object identityOf(EntitySchema reader, SchemaType type, JsonNode value) {
        return identityOf(reader, type, value, false);
    }

    /** Returns an object whose {@code equals} compares what the reader keeps of a value, or of the key of a map entry. */
    private static Object identityOf(EntitySchema reader, SchemaType type, JsonNode value, boolean isKeyOnly) {
        if (type.isSequence() && value.isArray()) {
            Collection<Object> elements = type.isSet() ? new HashSet<>() : new ArrayList<>();
            value.forEach(
                    element -> elements.add(identityOf(reader, type.arguments().get(0), element)));
            return elements;
        } else if (!value.isObject()) {
            return type.name().equals("UUID") && value.isTextual()
                    ? value.asText().toLowerCase(Locale.ROOT)
                    : value;
        }
        Map<String, Object> parts = new HashMap<>();
        if (type.isMap()) {
            value.properties()
                    .forEach(entry -> parts.put(
                            entry.getKey(), identityOf(reader, type.arguments().get(1), entry.getValue())));
            return parts;
        }
        String name = reader.isSealed(type.key())
                ? reader.subtypeOf(
                                type, value.path(ValueShape.Union.TYPE_PROPERTY).asText(type.name()))
                        .key()
                : type.key();
        List<Map<String, SchemaType>> variants = reader.recordVariants(name);
        if (variants.isEmpty()) {
            return value;
        }
        // If the name is ambiguous, values are equal only if they are under every description.
        for (int index = 0; index < variants.size(); index++) {
            for (Map.Entry<String, SchemaType> component : variants.get(index).entrySet()) {
                boolean isIdentifying = !isKeyOnly || component.getKey().equals(ValueShape.Struct.MAP_KEY);
                if (isIdentifying && value.hasNonNull(component.getKey())) {
                    parts.put(
                            index + " " + component.getKey(),
                            identityOf(reader, component.getValue(), value.get(component.getKey())));
                }
            }
        }
        return List.of(name, parts);
    }
}
