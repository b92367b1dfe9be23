package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerBuilder;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import dev.muster.entityapi.codec.FieldPlacements.Placement;
import dev.muster.entityapi.schema.ReadabilityChecker;
import dev.muster.sharding.UnserializableMessage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Notes on the components of a bean that have the value which the bean gives them by itself. A release that lacks such a
 * component may ignore it. The value is still encoded, because it may depend on the clock or on the release.
 *
 * <p>A note is a key with a null value, which every version of Muster skips, and drops when it rewrites a state.
 *
 * <pre>
 * "@language=": null, "language": "en"    the next component has its initial value, or is expendable
 * "@total=GCo": null                      an internal field, with its CBOR in Base64
 * "@index=": null                         an internal field that is left to the setters
 * "@=": null                              the writer has accounted for every field of this bean
 * </pre>
 *
 * <p>A field that constructors and setters reproduce is never a component; see {@link FieldPlacements}. Releases
 * without the field accept such values. Given an ordinary component, they would refuse the request, or keep
 * a derived field while they change its source.
 */
public final class InitialNotes {
    /** The first key of a bean whose stored values win over its setters. */
    static final String COMPLETE = "@=";

    private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d");

    private InitialNotes() {}

    /** A parsed note. Its {@code content} is empty if the component follows or is omitted. */
    record Note(String name, String content) {
        byte[] bytes() {
            return Base64.getDecoder().decode(content);
        }

        /** A setter that reproduces a date on the day of the write may have read it from the clock. */
        boolean isDate() {
            return !content.isEmpty()
                    && DATE.matcher(WireCodec.readTree(bytes()).asText()).lookingAt();
        }
    }

    /** Parses a key whose value is null, and returns null if it is not a note. */
    static @Nullable Note parse(String key) {
        int end = key.startsWith("@") ? key.lastIndexOf('=') : -1;
        return end < 0 ? null : new Note(key.substring(1, end), key.substring(end + 1));
    }

    /** Makes {@link #COMPLETE} the first key of each bean, and adds the {@link CollectionNotes}. */
    static final class HeaderModifier extends BeanSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public BeanSerializerBuilder updateBuilder(
                SerializationConfig config, BeanDescription bean, BeanSerializerBuilder builder) {
            if (Component.isRecordLike(bean.getBeanClass()) && builder.hasProperties()) {
                List<BeanPropertyWriter> writers = new ArrayList<>();
                if (BeanClass.isBean(bean.getBeanClass())) {
                    writers.add(new HeaderWriter(builder.getProperties().get(0)));
                }
                builder.getProperties().forEach(component -> writers.addAll(CollectionNotes.writersOf(component)));
                builder.setFilteredProperties(null);
                builder.setProperties(writers);
            }
            return builder;
        }
    }

    private static final class HeaderWriter extends BeanPropertyWriter {
        private static final long serialVersionUID = 1L;

        HeaderWriter(BeanPropertyWriter template) {
            super(template);
        }

        @Override
        public void serializeAsField(Object owner, JsonGenerator out, SerializerProvider provider) throws IOException {
            if (provider.getAttribute(FieldPlacements.class) instanceof FieldPlacements fields) {
                fields.addOriginal(owner);
                out.writeNullField(COMPLETE);
            }
        }
    }

    /** Writes the note of a component if it needs one, and returns whether the note replaces the component. */
    static boolean write(
            BeanPropertyWriter property, int index, Object owner, JsonGenerator out, SerializerProvider provider)
            throws Exception {
        if (!(provider.getAttribute(FieldPlacements.class) instanceof FieldPlacements fields)
                || !BeanClass.isBean(owner.getClass())) {
            return false;
        }
        BeanClass bean = BeanClass.of(owner.getClass());
        Placement placement =
                bean.isInternal(index) ? fields.placementOf(bean.components().get(index)) : Placement.COMPONENT;
        if (placement != Placement.COMPONENT) {
            String empty = ReadabilityChecker.initialNoteOf(property.getName());
            String key = placement == Placement.NOTE ? empty + encodeContent(property, owner, provider, fields) : empty;
            out.writeNullField(key.getBytes(StandardCharsets.UTF_8).length < WireCodec.MAX_KEY_CHARS ? key : empty);
            return true;
        }
        Object value = property.get(owner);
        // Today's date is not the initial value of tomorrow, and a primitive zero is ignored without a note.
        if (value != null
                && !(value instanceof TemporalAccessor || value instanceof Date)
                && !value.equals(KotlinClass.defaultValueOf(property.getType().getRawClass()))
                && bean.hasInitialContent(owner, index)) {
            out.writeNullField(ReadabilityChecker.initialNoteOf(property.getName()));
        }
        return false;
    }

    /** Returns an empty text for a value that cannot be encoded, which is then left to the setters. */
    private static String encodeContent(
            BeanPropertyWriter property, Object owner, SerializerProvider provider, FieldPlacements fields)
            throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        fields.setInNote(true);
        try (JsonGenerator embedded = WireCodec.createGenerator(bytes)) {
            property.serializeAsElement(owner, embedded, provider);
        } catch (IOException | UnserializableMessage unsupported) {
            return "";
        } finally {
            fields.setInNote(false);
        }
        return Base64.getEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }

    /** Parses an encoded value into a tree that has ordinary components instead of notes. */
    public static JsonNode readTree(byte[] bytes) {
        JsonNode tree = WireCodec.readTree(bytes);
        expand(tree);
        return tree;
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
