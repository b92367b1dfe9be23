package dev.muster.sharding.foundation.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.foundation.schema.ReadabilityChecker;
import dev.muster.sharding.foundation.schema.ValueShape;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.temporal.TemporalAccessor;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Notes on the components of a bean that have the value which the bean gives them by itself. A release that lacks such a
 * component may ignore it. The value is still encoded, because it may depend on the clock or on the release.
 *
 * <p>A note is a key with a null value, which every version of Muster skips, and drops when it rewrites a state.
 *
 * <pre>
 * "@language=": null, "language": "en"    the next component has its initial value
 * "@total=GCo": null                      an internal field, with its CBOR in Base64
 * </pre>
 *
 * <p>The second form is used if constructors and setters reproduce all internal fields of a value. Versions that do not
 * store internal fields accept exactly those values. Given an ordinary component, they would refuse the request, or keep
 * a derived field while they change its source.
 */
public final class InitialNotes {
    private InitialNotes() {}

    /** An attribute of a writer, for one value. */
    static final class Pass {
        private final boolean embedsFields;
        private boolean hasInternalValue;

        Pass(boolean embedsFields) {
            this.embedsFields = embedsFields;
        }

        boolean hasInternalValue() {
            return hasInternalValue;
        }
    }

    /** A parsed note. Its {@code content} is empty if the component follows. */
    record Note(String name, String content) {
        byte[] bytes() {
            return Base64.getDecoder().decode(content);
        }
    }

    /** Parses a key whose value is null, and returns null if it is not a note. */
    static @Nullable Note parse(String key) {
        int end = key.startsWith("@") ? key.lastIndexOf('=') : -1;
        return end < 0 ? null : new Note(key.substring(1, end), key.substring(end + 1));
    }

    /** Writes the note of a component if it needs one, and returns whether the note contains the value. */
    static boolean write(
            BeanPropertyWriter property, int index, Object owner, JsonGenerator out, SerializerProvider provider)
            throws Exception {
        if (!(provider.getAttribute(Pass.class) instanceof Pass pass) || !BeanClass.isBean(owner.getClass())) {
            return false;
        }
        Object value = property.get(owner);
        if (value == null) {
            return false;
        }
        BeanClass bean = BeanClass.of(owner.getClass());
        pass.hasInternalValue |= bean.isInternal(index);
        if (pass.embedsFields && bean.isInternal(index)) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (JsonGenerator embedded = WireCodec.createGenerator(bytes)) {
                property.serializeAsElement(owner, embedded, provider);
            }
            String key = ReadabilityChecker.initialNoteOf(property.getName())
                    + Base64.getEncoder().withoutPadding().encodeToString(bytes.toByteArray());
            if (key.getBytes(StandardCharsets.UTF_8).length < WireCodec.MAX_KEY_CHARS) {
                out.writeNullField(key);
                return true;
            }
        }
        // Today's date is not the initial value of tomorrow, and a primitive zero is ignored without a note.
        if (!(value instanceof TemporalAccessor || value instanceof Date)
                && !value.equals(KotlinClass.defaultValueOf(property.getType().getRawClass()))
                && bean.hasInitialContent(owner, index)) {
            out.writeNullField(ReadabilityChecker.initialNoteOf(property.getName()));
        }
        return false;
    }

    /** Parses an encoded value into a tree that has ordinary components instead of notes. */
    public static JsonNode readTree(byte[] bytes) {
        JsonNode tree = WireCodec.readTree(bytes);
        expand(tree);
        return tree;
    }

    /** Turns the notes for this release's internal fields into components, in which another release may have values. */
    static void expandKnownFields(StoredPart part) {
        part.forEachRecord(record -> {
            if (record.shape() instanceof ValueShape.Struct struct && record.value() instanceof ObjectNode node) {
                for (Map.Entry<String, JsonNode> entry : List.copyOf(node.properties())) {
                    Note note = entry.getValue().isNull() ? parse(entry.getKey()) : null;
                    if (note != null
                            && !note.content().isEmpty()
                            && struct.properties().containsKey(note.name())) {
                        node.remove(entry.getKey());
                        node.putNull(ReadabilityChecker.initialNoteOf(note.name()));
                        node.set(note.name(), PresenceMarks.readTree(new Cbor(note.bytes())));
                    }
                }
            }
            return true;
        });
    }

    private static void expand(JsonNode node) {
        node.forEach(InitialNotes::expand);
        for (Map.Entry<String, JsonNode> entry : List.copyOf(node.properties())) {
            Note note = entry.getValue().isNull() ? parse(entry.getKey()) : null;
            if (note != null && node instanceof ObjectNode record) {
                try {
                    if (!note.content().isEmpty()) {
                        record.putIfAbsent(note.name(), readTree(note.bytes()));
                    }
                    record.remove(entry.getKey());
                } catch (IllegalArgumentException | UnserializableMessage ignored) {
                    // It is the key of an application's map.
                }
            }
        }
    }
}
