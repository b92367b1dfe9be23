package dev.muster.entityapi.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.entityapi.schema.ValueShape.Scalar;
import dev.muster.entityapi.schema.ValueShape.Union;
import dev.muster.membership.wire.Unicode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.Base64;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Validates a {@link JsonTree} against a shape, and writes it in the encoding that nodes exchange. It runs no user
 * code.
 */
final class JsonToCbor {
    private static final int MAX_SMALL_TABLE_ENTRIES = 100;

    /** The JDK caches locales, and parses them in more than linear time. Only a URI needs more characters. */
    private static final int MAX_TEXT_CHARS = 200;

    private static final int MAX_NAMES_IN_MESSAGE = 20;
    private static final Pattern INTEGER_KEY = Pattern.compile("0|-?[1-9][0-9]{0,18}");
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private static final JsonFactory JSON = new JsonFactory();

    private final JsonGenerator out;

    /** False for a reply, which may come from another release, and in which Java allows any reference to be null. */
    private final boolean isStrict;

    private int hashedEntries;

    private JsonToCbor(JsonGenerator out, boolean isStrict) {
        this.out = out;
        this.isStrict = isStrict;
    }

    /**
     * Converts a value.
     *
     * @throws InvalidJsonException if it does not have the shape
     */
    static Cbor convert(ValueShape shape, @Nullable Object value, boolean isStrict) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out =
                WireCodec.createGenerator(bytes).disable(JsonGenerator.Feature.AUTO_CLOSE_JSON_CONTENT)) {
            new JsonToCbor(out, isStrict).write(shape, value, JsonPath.ROOT);
        } catch (IOException e) {
            throw new AssertionError("failed to encode a validated value", e);
        }
        return new Cbor(bytes.toByteArray());
    }

    private void write(ValueShape shape, @Nullable Object value, JsonPath path) throws IOException {
        if (value == null && (!isStrict || shape instanceof ValueShape.OrNull)) {
            out.writeNull();
        } else if (shape instanceof ValueShape.OrNull nullable) {
            write(nullable.value(), value, path);
        } else if (shape instanceof Scalar scalar) {
            writeScalar(scalar, value, path);
        } else if (shape instanceof ValueShape.Sequence sequence) {
            writeSequence(sequence, value, path);
        } else if (shape instanceof ValueShape.Dictionary dictionary) {
            writeDictionary(dictionary, requireObject(value, path), path);
        } else if (shape instanceof ValueShape.Struct struct) {
            Map<String, @Nullable Object> object = requireObject(value, path);
            object.remove(
                    Union.TYPE_PROPERTY, struct.name()); // The events of routes name a subtype wherever it occurs.
            out.writeStartObject();
            writeProperties(struct, object, path);
            out.writeEndObject();
        } else if (shape instanceof Union union) {
            writeVariant(union, requireObject(value, path), path);
        } else {
            out.writeString(requireText(shape, value, path));
        }
    }

    private void writeScalar(Scalar scalar, @Nullable Object value, JsonPath path) throws IOException {
        switch (scalar) {
            case VOID -> {
                if (value != null && isStrict) {
                    throw JsonTree.wrongType(path, "null", value);
                }
                out.writeNull();
            }
            case BOOLEAN -> {
                if (!(value instanceof Boolean flag)) {
                    throw JsonTree.wrongType(path, "true or false", value);
                }
                out.writeBoolean(flag);
            }
            case BYTE, SHORT, INT, LONG -> out.writeNumber(JsonNumbers.toLong(scalar, value, path));
            case BIG_INTEGER -> out.writeNumber(JsonNumbers.toBigInteger(value, isStrict, path));
            case BIG_DECIMAL -> out.writeNumber(JsonNumbers.toBigDecimal(value, isStrict, path));
            case FLOAT -> out.writeNumber((float) JsonNumbers.toFloatingPoint(scalar, value, !isStrict, path));
            case DOUBLE -> out.writeNumber(JsonNumbers.toFloatingPoint(scalar, value, !isStrict, path));
            case BYTES -> out.writeBinary(decodeBase64(requireText(scalar, value, path), path));
            case JSON -> out.writeString(toJsonText(value, path));
            case CHARACTER, STRING, UUID -> out.writeString(requireText(scalar, value, path));
        }
    }

    private String toJsonText(@Nullable Object value, JsonPath path) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            copyJson(value, path, json);
        }
        return text.toString();
    }

    private void copyJson(@Nullable Object value, JsonPath path, JsonGenerator json) throws IOException {
        if (value == null) {
            json.writeNull();
        } else if (value instanceof Boolean flag) {
            json.writeBoolean(flag);
        } else if (value instanceof String) {
            json.writeString(requireText(Scalar.STRING, value, path));
        } else if (value instanceof JsonTree.NumberText number) {
            BigDecimal unused = JsonNumbers.toBigDecimal(number, isStrict, path); // applies the limits
            json.writeNumber(number.text());
        } else if (value instanceof Collection<?> elements) {
            json.writeStartArray();
            int index = 0;
            for (Object element : elements) {
                copyJson(element, path.element(index++), json);
            }
            json.writeEndArray();
        } else {
            json.writeStartObject();
            for (Map.Entry<String, @Nullable Object> member :
                    requireObject(value, path).entrySet()) {
                JsonPath memberPath = path.property(member.getKey());
                json.writeFieldName(requireText(Scalar.STRING, member.getKey(), memberPath));
                copyJson(member.getValue(), memberPath, json);
            }
            json.writeEndObject();
        }
    }

    private static byte[] decodeBase64(String text, JsonPath path) {
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException malformed) {
            throw new InvalidJsonException(path, "must be Base64");
        }
    }

    private static String requireText(ValueShape shape, @Nullable Object value, JsonPath path) {
        if (!(value instanceof String text)) {
            throw JsonTree.wrongType(path, "a string", value);
        } else if (!Unicode.isWellFormed(text)) {
            throw new InvalidJsonException(path, "must be valid Unicode, had an unpaired surrogate");
        } else if (shape == Scalar.CHARACTER && text.length() != 1) {
            throw new InvalidJsonException(path, "must be a single UTF-16 character");
        } else if (shape == Scalar.UUID && !UUID_TEXT.matcher(text).matches()) {
            throw new InvalidJsonException(path, "must be a UUID");
        } else if (shape instanceof ValueShape.Enumeration choice
                && !choice.constants().contains(text)) {
            throw new InvalidJsonException(path, "must be one of " + listNames(choice.constants()));
        } else if (shape instanceof ValueShape.Text format && !isValid(format, text)) {
            throw new InvalidJsonException(
                    path,
                    "must be a valid " + format.type().getSimpleName() + ", such as " + JsonCodec.exampleOf(format));
        }
        return text;
    }

    private static boolean isValid(ValueShape.Text format, String text) {
        return (format.type() == URI.class || text.length() <= MAX_TEXT_CHARS)
                && format.parser().apply(text).isPresent();
    }

    private void countHashedEntries(ValueShape key, int count, JsonPath path) {
        if (isStrict
                && count > MAX_SMALL_TABLE_ENTRIES
                && (key == Scalar.JSON || !(key instanceof Scalar))
                && !(key instanceof ValueShape.Enumeration)) {
            hashedEntries += count;
            if (hashedEntries > JsonCodec.MAX_HASHED_ENTRIES) {
                throw new InvalidJsonException(
                        path,
                        "has too many entries; the large sets and maps of a request may have "
                                + JsonCodec.MAX_HASHED_ENTRIES
                                + " in total, unless their keys are strings, numbers, UUIDs or enums");
            }
        }
    }

    private void writeSequence(ValueShape.Sequence sequence, @Nullable Object value, JsonPath path) throws IOException {
        if (!(value instanceof Collection<?> elements)) {
            throw JsonTree.wrongType(path, "an array", value);
        }
        if (sequence.isSet()) {
            countHashedEntries(sequence.element(), elements.size(), path);
        }
        out.writeStartArray();
        int index = 0;
        for (Object element : elements) {
            write(sequence.element(), element, path.element(index++));
        }
        out.writeEndArray();
    }

    private void writeDictionary(ValueShape.Dictionary dictionary, Map<String, @Nullable Object> entries, JsonPath path)
            throws IOException {
        countHashedEntries(dictionary.key(), entries.size(), path);
        Set<Object> keys = new HashSet<>();
        out.writeStartObject();
        for (Map.Entry<String, @Nullable Object> entry : entries.entrySet()) {
            if (!dictionary.admitsKey().test(entry.getKey())) {
                continue;
            }
            JsonPath entryPath = path.property(entry.getKey());
            if (!keys.add(parseKey(dictionary.key(), entry.getKey(), entryPath))) {
                throw new InvalidJsonException(entryPath, "is another spelling of an earlier key");
            }
            out.writeFieldName(entry.getKey());
            write(dictionary.value(), entry.getValue(), entryPath);
        }
        out.writeEndObject();
    }

    /** Validates a map key, and returns an object that is equal for all spellings of it. */
    private Object parseKey(ValueShape shape, String key, JsonPath path) {
        if (isStrict && key.length() > JsonCodec.MAX_KEY_CHARS) {
            throw new InvalidJsonException(
                    path, "must have a key of at most " + JsonCodec.MAX_KEY_CHARS + " characters");
        } else if (shape == Scalar.INT || shape == Scalar.LONG) {
            return requireIntegerKey(shape == Scalar.INT ? Integer.SIZE : Long.SIZE, key, path);
        }
        String text = requireText(shape, key, path);
        if (shape instanceof ValueShape.Text format) {
            return format.parser().apply(text).orElseThrow();
        }
        return shape == Scalar.UUID ? UUID.fromString(text) : text;
    }

    private static String requireIntegerKey(int bits, String key, JsonPath path) {
        if (!INTEGER_KEY.matcher(key).matches() || new BigInteger(key).bitLength() >= bits) {
            throw new InvalidJsonException(path, "must have a " + bits + "-bit integer as its key");
        }
        return key;
    }

    private void writeVariant(Union union, Map<String, @Nullable Object> object, JsonPath path) throws IOException {
        Object name = object.remove(Union.TYPE_PROPERTY);
        ValueShape variant = name instanceof String text ? union.variants().get(text) : null;
        if (variant == null) {
            throw new InvalidJsonException(
                    path.property(Union.TYPE_PROPERTY),
                    "must be one of " + listNames(union.variants().keySet()));
        }
        if (variant instanceof ValueShape.Struct struct) {
            out.writeStartObject();
            out.writeStringField(Union.TYPE_PROPERTY, String.valueOf(name));
            writeProperties(struct, object, path);
            out.writeEndObject();
        } else {
            requireKnownProperties(Set.of(Union.ENUM_PROPERTY), object, path);
            out.writeStartArray();
            out.writeString(String.valueOf(name));
            out.writeString(requireText(variant, object.get(Union.ENUM_PROPERTY), path.property(Union.ENUM_PROPERTY)));
            out.writeEndArray();
        }
    }

    /** Like Jackson, it drops a hidden property, so that a caller can send back an object that it has received. */
    private void writeProperties(ValueShape.Struct struct, Map<String, @Nullable Object> object, JsonPath path)
            throws IOException {
        Map<String, ValueShape.Property> declared = struct.properties();
        struct.hidden().keySet().forEach(object::remove);
        requireKnownProperties(declared.keySet(), object, path);
        for (Map.Entry<String, ValueShape.Property> hidden : struct.hidden().entrySet()) {
            if (hidden.getValue().isRequired()) {
                out.writeFieldName(hidden.getKey());
                writeEmpty(hidden.getValue().shape());
            }
        }
        for (Map.Entry<String, ValueShape.Property> property : declared.entrySet()) {
            String name = property.getKey();
            if (object.containsKey(name)) {
                out.writeFieldName(name);
                write(property.getValue().shape(), object.get(name), path.property(name));
            } else if (isStrict && property.getValue().isRequired()) {
                throw new InvalidJsonException(path.property(name), "is missing");
            }
        }
    }

    /** A hidden property that is not nullable and has no default needs some value. */
    private void writeEmpty(ValueShape shape) throws IOException {
        if (shape instanceof ValueShape.Sequence) {
            write(shape, List.of(), JsonPath.ROOT);
        } else if (shape instanceof ValueShape.Dictionary) {
            write(shape, Map.of(), JsonPath.ROOT);
        } else if (shape instanceof Scalar scalar) {
            switch (scalar) {
                case STRING, BYTES -> writeScalar(scalar, "", JsonPath.ROOT);
                case BOOLEAN -> out.writeBoolean(false);
                case VOID, CHARACTER, UUID, JSON -> out.writeNull();
                default -> out.writeNumber(0);
            }
        } else {
            out.writeNull();
        }
    }

    private void requireKnownProperties(Set<String> known, Map<String, @Nullable Object> object, JsonPath path) {
        for (String name : object.keySet()) {
            if (isStrict && !known.contains(name)) {
                throw new InvalidJsonException(
                        path.property(name),
                        "is an unknown field; "
                                + (known.isEmpty() ? "there are none" : "the fields are " + listNames(known)));
            }
        }
    }

    @SuppressWarnings("unchecked") // JsonTree creates no other maps.
    private static Map<String, @Nullable Object> requireObject(@Nullable Object value, JsonPath path) {
        if (!(JsonTree.read(value) instanceof Map<?, ?> properties)) {
            throw JsonTree.wrongType(path, "an object", value);
        }
        return (Map<String, @Nullable Object>) properties;
    }

    private static String listNames(Collection<String> names) {
        return names.stream()
                .limit(MAX_NAMES_IN_MESSAGE)
                .collect(Collectors.joining(", ", "", names.size() > MAX_NAMES_IN_MESSAGE ? ", ..." : ""));
    }
}
