package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.sharding.foundation.schema.ReadabilityChecker;
import dev.muster.sharding.foundation.schema.ValueShape;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/** A part of an encoded value together with this release's shape of it, which shows the components that it lacks. */
record StoredPart(ValueShape shape, JsonNode value) {
    static StoredPart of(ValueShape declared, JsonNode value) {
        ValueShape shape = declared instanceof ValueShape.OrNull nullable ? nullable.value() : declared;
        if (shape instanceof ValueShape.Union union) {
            shape = union.variants()
                    .getOrDefault(value.path(ValueShape.Union.TYPE_PROPERTY).asText(), union);
        }
        return new StoredPart(value.isContainerNode() ? shape : ValueShape.Scalar.VOID, value);
    }

    /** Returns the components of a record or the entries of a map by name, or elements by their index. */
    Map<String, StoredPart> children() {
        Map<String, StoredPart> children = new LinkedHashMap<>();
        if (shape instanceof ValueShape.Struct struct) {
            struct.properties()
                    .forEach((name, property) ->
                            children.put(name, of(property.shape(), PresenceMarks.unmark(value.path(name)))));
        } else if (shape instanceof ValueShape.Dictionary map) {
            value.properties().forEach(entry -> children.put(entry.getKey(), of(map.value(), entry.getValue())));
        } else if (shape instanceof ValueShape.Sequence sequence) {
            value.forEach(element -> children.put("" + children.size(), of(sequence.element(), element)));
        }
        return children;
    }

    /** Returns the values of a record that its shape lacks, by name; empty for any other part. */
    Map<String, JsonNode> unknownComponents() {
        Map<String, JsonNode> unknown = new LinkedHashMap<>();
        if (shape instanceof ValueShape.Struct struct && value instanceof ObjectNode record) {
            record.properties().forEach(field -> {
                boolean isKnown = struct.properties().containsKey(field.getKey())
                        || field.getKey().equals(ValueShape.Union.TYPE_PROPERTY);
                if (!isKnown && !field.getValue().isNull()) {
                    unknown.put(field.getKey(), field.getValue());
                }
            });
        }
        return unknown;
    }

    /** Visits the records in this part, outer ones first, and enters a record only if the visitor returns true. */
    void forEachRecord(Predicate<StoredPart> visitor) {
        if (!(shape instanceof ValueShape.Struct) || visitor.test(this)) {
            children().values().forEach(child -> child.forEachRecord(visitor));
        }
    }

    /** Returns a text by which an element is recognized in a later state: the key of a map entry, or else its content. */
    String identity() {
        return shape instanceof ValueShape.Struct struct && struct.name().equals(ValueShape.Struct.MAP_ENTRY)
                ? Objects.requireNonNull(children().get(ValueShape.Struct.MAP_KEY))
                        .knownContent()
                : knownContent();
    }

    /** Returns a text that is equal for two parts exactly if this release reads the same from them. */
    String knownContent() {
        if (!(shape instanceof ValueShape.Struct
                || shape instanceof ValueShape.Dictionary
                || shape instanceof ValueShape.Sequence)) {
            return value.toString();
        }
        List<String> parts = new ArrayList<>();
        children().forEach((name, child) -> {
            if (shape instanceof ValueShape.Sequence) {
                parts.add(child.knownContent());
            } else if (shape instanceof ValueShape.Dictionary || !ReadabilityChecker.isEmptyValue(child.value())) {
                parts.add(name.length() + ":" + name + child.knownContent());
            }
        });
        if (!(shape instanceof ValueShape.Sequence sequence) || sequence.isSet()) {
            Collections.sort(parts);
        }
        return shape instanceof ValueShape.Struct struct ? struct.javaType() + parts : parts.toString();
    }
}
