package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.muster.entityapi.codec.Component.Presence;
import dev.muster.entityapi.schema.ReadabilityChecker;
import dev.muster.sharding.UnserializableMessage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An encoding in which equal values have equal bytes, for values that are identified by their bytes. {@link
 * TypeCodec#decodeCanonical} reads it.
 *
 * <p>It differs from the ordinary encoding in three ways. Components and map entries are sorted by name. The elements
 * of a set are sorted by their bytes. A component is omitted if it is null, zero, false or empty and the decoder would
 * fill in that same value, which for a collection is null. So adding such a component to a class does not change the bytes of existing values. Other
 * Kotlin defaults are written, because they may depend on the time or the release.
 *
 * <p>Stored elements of replicated data depend on these rules, so they must never change.
 */
public final class CanonicalEncoding {
    private static final String TYPE_PROPERTY = "@type";

    /** Whether beans keep {@link InitialNotes#COMPLETE}, which only values that their setters would change do. */
    private final boolean keepsHeaders;

    private final boolean notesExpendable;
    private boolean hasNotes;

    /** The encoding of a set's element, and whether it has a note before an expendable component. */
    record Element(Cbor cbor, boolean hasNotes) {}

    private CanonicalEncoding(boolean keepsHeaders, boolean notesExpendable) {
        this.keepsHeaders = keepsHeaders;
        this.notesExpendable = notesExpendable;
    }

    /**
     * Encodes a value of the codec's type.
     *
     * @throws UnserializableMessage if the codec cannot encode it
     */
    public static Cbor encode(TypeCodec codec, Object value) {
        return encode(codec, value, false).cbor();
    }

    static Element encodeElement(TypeCodec codec, Object value) {
        return encode(codec, value, true);
    }

    private static Element encode(TypeCodec codec, Object value, boolean notesExpendable) {
        JsonNode tree = WireCodec.readTree(codec.encode(value).bytes());
        Element plain = new CanonicalEncoding(false, notesExpendable).toElement(value, tree);
        return !codec.hasBeans() || isReadBack(codec, value, plain.cbor())
                ? plain
                : new CanonicalEncoding(true, notesExpendable).toElement(value, tree);
    }

    private Element toElement(Object value, JsonNode tree) {
        Cbor encoded = new Cbor(toBytes(normalize(value, tree)));
        return new Element(encoded, hasNotes);
    }

    private static boolean isReadBack(TypeCodec codec, Object value, Cbor encoded) {
        try {
            return ReadBackComparison.findDifference(value, codec.decodeCanonical(encoded), true, true)
                    .isEmpty();
        } catch (UnserializableMessage refusedBySetter) {
            return false;
        }
    }

    static byte[] toBytes(JsonNode node) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out = WireCodec.MAPPER.createGenerator(bytes)) {
            write(node, out);
        } catch (IOException impossible) {
            throw new AssertionError("Failed to re-encode a value that was already encoded once", impossible);
        }
        return bytes.toByteArray();
    }

    /**
     * Writes every object and array with an explicit size. Whether Jackson does that for a tree depends on the Jackson
     * version that the application uses.
     */
    private static void write(JsonNode node, JsonGenerator out) throws IOException {
        if (node.isObject()) {
            out.writeStartObject(node, node.size());
            for (Map.Entry<String, JsonNode> entry : node.properties()) {
                out.writeFieldName(entry.getKey());
                write(entry.getValue(), out);
            }
            out.writeEndObject();
        } else if (node.isArray()) {
            out.writeStartArray(node, node.size());
            for (JsonNode element : node) {
                write(element, out);
            }
            out.writeEndArray();
        } else {
            node.serialize(out, WireCodec.MAPPER.getSerializerProviderInstance());
        }
    }

    /** Walks a value and its ordinary encoding side by side. */
    private JsonNode normalize(@Nullable Object value, JsonNode encoded) {
        Converter converter = value == null ? null : Converters.findForValue(value);
        if (value != null && converter != null) {
            Object supported = converter.toCanonical(value);
            return supported instanceof String text && encoded.isTextual()
                    ? TextNode.valueOf(text)
                    : normalize(supported, encoded);
        } else if (value instanceof Optional<?> optional) {
            return normalize(optional.orElse(null), encoded);
        } else if (value == null || !encoded.isContainerNode()) {
            return encoded;
        } else if (value instanceof Map<?, ?> map && encoded.isArray()) {
            return normalizeElements(MapEntries.listOf(map), true, encoded);
        } else if (value instanceof Map<?, ?> map) {
            SortedMap<String, JsonNode> entries = new TreeMap<>();
            Iterator<? extends Map.Entry<?, ?>> originals = map.entrySet().iterator();
            encoded.properties().forEach(entry -> {
                Map.Entry<?, ?> original = originals.next();
                entries.put(
                        normalizeKey(original.getKey(), entry.getKey()),
                        normalize(original.getValue(), entry.getValue()));
            });
            return WireCodec.MAPPER.createObjectNode().setAll(entries);
        } else if (value instanceof Object[] array) {
            return normalizeElements(Arrays.asList(array), false, encoded);
        } else if (value instanceof Collection<?> elements) {
            return normalizeElements(elements, elements instanceof Set<?>, encoded);
        }
        // This test comes last because Kotlin's empty collections are Kotlin objects, and so are record-like too.
        return Component.isRecordLike(value.getClass()) ? normalizeRecord(value, encoded) : encoded;
    }

    private ArrayNode normalizeElements(Collection<?> elements, boolean isUnordered, JsonNode encoded) {
        List<JsonNode> nodes = new ArrayList<>();
        for (Object element : elements) {
            nodes.add(normalize(element, encoded.get(nodes.size())));
        }
        if (!isUnordered) {
            return WireCodec.MAPPER.createArrayNode().addAll(nodes);
        }
        return WireCodec.MAPPER
                .createArrayNode()
                .addAll(nodes.stream()
                        .map(node -> Map.entry(toBytes(node), node))
                        .sorted(Map.Entry.comparingByKey(Arrays::compareUnsigned))
                        .map(Map.Entry::getValue)
                        .toList());
    }

    private ObjectNode normalizeRecord(Object record, JsonNode encoded) {
        List<Component> components = Component.listOf(record.getClass());
        SortedMap<String, JsonNode> retained = new TreeMap<>();
        for (int index = 0; index < components.size(); index++) {
            Component component = components.get(index);
            Object value = component.readValue(record);
            String name = WireNames.nameOf(component);
            JsonNode encodedComponent = encoded.get(name);
            if (encodedComponent == null) {
                continue; // An internal field that the bean reproduces is not part of its identity.
            }
            if (!ReadabilityChecker.isEmptyValue(encodedComponent)
                    || !isDecoderDefault(record, index, value, encodedComponent.isNull())) {
                retained.put(name, normalize(value, encodedComponent));
            }
        }
        ObjectNode result = WireCodec.MAPPER.createObjectNode();
        if (encoded.has(TYPE_PROPERTY)) {
            result.set(TYPE_PROPERTY, encoded.get(TYPE_PROPERTY));
        }
        if (keepsHeaders && encoded.has(InitialNotes.COMPLETE)) {
            result.putNull(InitialNotes.COMPLETE);
        }
        Set<String> expendable = notesExpendable ? WireNames.expendableComponentsOf(record.getClass()) : Set.of();
        retained.forEach((name, content) -> {
            if (expendable.contains(name)) {
                hasNotes = true;
                result.putNull(ReadabilityChecker.initialNoteOf(name));
            }
            result.set(name, content);
        });
        return result;
    }

    /** Returns whether the decoder would fill in {@code value} if the component at {@code index} were missing. */
    static boolean isDecoderDefault(Object record, int index, @Nullable Object value, boolean isNull) {
        Class<?> type = record.getClass();
        Component component = Component.listOf(type).get(index);
        if (type.isRecord() || !RecordLikeClass.of(type).hasDefault(index)) {
            return component.presence() != Presence.REQUIRED
                    && (isNull || Objects.equals(value, KotlinClass.defaultValueOf(component.type())));
        }
        return RecordLikeClass.of(type).isDefault(record, index);
    }

    private static String normalizeKey(Object key, String encoded) {
        Converter converter = Converters.findForValue(key);
        if (converter == null) {
            return encoded;
        }
        Object supported = converter.toCanonical(key);
        return LocalSqlValues.isUsedBy(converter) ? (String) supported : normalizeKey(supported, encoded);
    }
}
