package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the {@link CanonicalEncoding} of a request without building a tree, if it is {@linkplain PlainValues plain} and
 * has only records, lists, strings, integers and booleans. Every keyed request is encoded for its fingerprint.
 */
public final class PlainCanonicalEncoder {
    /** The components of a record, and their indexes in the order of their wire names. */
    private record Layout(List<Component> components, List<String> names, List<Integer> order) {}

    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            List<Component> components = Component.listOf(type);
            List<String> names = components.stream().map(WireNames::nameOf).toList();
            return new Layout(
                    components,
                    names,
                    IntStream.range(0, names.size())
                            .boxed()
                            .sorted(Comparator.comparing(names::get))
                            .toList());
        }
    };

    private PlainCanonicalEncoder() {}

    /** Returns the same as {@link CanonicalEncoding#encode}, which is the oracle if assertions are enabled. */
    public static Cbor encode(TypeCodec codec, Object value) {
        Cbor direct = codec.isPlain(value) ? tryEncode(codec.encode(value), value) : null;
        assert direct == null || direct.equals(CanonicalEncoding.encode(codec, value))
                : value.getClass() + " has two canonical encodings";
        return direct == null ? CanonicalEncoding.encode(codec, value) : direct;
    }

    private static @Nullable Cbor tryEncode(Cbor ordinary, Object value) {
        // Only the declared types show which records are written with their type.
        if (new String(ordinary.bytes(), StandardCharsets.ISO_8859_1).contains("@type")) {
            return null;
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(ordinary.size());
        try (JsonGenerator out = WireCodec.MAPPER.createGenerator(bytes)) {
            out.disable(JsonGenerator.Feature.AUTO_CLOSE_JSON_CONTENT);
            if (!tryWrite(value, out)) {
                return null;
            }
        } catch (IOException impossible) {
            throw new AssertionError("Failed to re-encode a value that was already encoded once", impossible);
        }
        return new Cbor(bytes.toByteArray());
    }

    private static boolean tryWrite(@Nullable Object value, JsonGenerator out) throws IOException {
        if (value instanceof String text) {
            out.writeString(text);
        } else if (value instanceof Integer || value instanceof Long) {
            out.writeNumber(((Number) value).longValue());
        } else if (value instanceof Boolean flag) {
            out.writeBoolean(flag);
        } else if (value instanceof List<?> list) {
            out.writeStartArray(list, list.size());
            for (Object element : list) {
                if (!tryWrite(element, out)) {
                    return false;
                }
            }
            out.writeEndArray();
        } else {
            return value instanceof Record && tryWriteRecord(value, out);
        }
        return true;
    }

    private static boolean tryWriteRecord(Object record, JsonGenerator out) throws IOException {
        Layout layout = LAYOUTS.get(record.getClass());
        @Nullable Object[] values = new Object[layout.components().size()];
        boolean[] isOmitted = new boolean[values.length];
        int count = 0;
        for (int index = 0; index < values.length; index++) {
            Object value = layout.components().get(index).readValue(record);
            values[index] = value;
            isOmitted[index] =
                    isEmpty(value) && CanonicalEncoding.isDecoderDefault(record, index, value, value == null);
            count += isOmitted[index] ? 0 : 1;
        }

        out.writeStartObject(record, count);
        for (int index : layout.order()) {
            if (!isOmitted[index]) {
                out.writeFieldName(layout.names().get(index));
                if (!tryWrite(values[index], out)) {
                    return false;
                }
            }
        }
        out.writeEndObject();
        return true;
    }

    private static boolean isEmpty(@Nullable Object value) {
        return value == null
                || (value instanceof String text && text.isEmpty())
                || (value instanceof Boolean flag && !flag)
                || ((value instanceof Integer || value instanceof Long) && ((Number) value).longValue() == 0)
                || (value instanceof List<?> list && list.isEmpty());
    }
}
