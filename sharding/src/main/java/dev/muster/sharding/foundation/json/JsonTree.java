package dev.muster.sharding.foundation.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import dev.muster.sharding.foundation.codec.WireCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses JSON into maps, lists, strings, booleans, nulls and {@link NumberText}. Jackson's own tree would convert each
 * number before its target type is known, which can round it.
 */
final class JsonTree {
    static final int MAX_NUMBER_CHARS = 1000;

    private static final char BYTE_ORDER_MARK = '\uFEFF';

    /** Property names come from outside, so they are kept out of Jackson's shared symbol table. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNumberLength(Integer.MAX_VALUE)
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNameLength(WireCodec.MAX_KEY_CHARS)
                    .build())
            .build();

    /** A JSON number, as it was written. */
    record NumberText(String text) {}

    private final JsonParser in;
    private final int maxDepth;

    private JsonTree(JsonParser in, int maxDepth) {
        this.in = in;
        this.maxDepth = maxDepth;
    }

    /**
     * Parses one JSON value in UTF-8.
     *
     * @throws InvalidJsonException if it is malformed, has a duplicate property or is nested too deeply
     */
    static @Nullable Object parse(byte[] json, int maxDepth) {
        try (JsonParser in = FACTORY.createParser(decodeUtf8(json))) {
            if (in.nextToken() == null) {
                throw new InvalidJsonException(JsonPath.ROOT, "is empty");
            }
            Object value = new JsonTree(in, maxDepth).readValue(JsonPath.ROOT, 0);
            if (in.nextToken() != null) {
                throw new InvalidJsonException(JsonPath.ROOT, "has more than one JSON value");
            }
            return value;
        } catch (StreamConstraintsException e) {
            throw new InvalidJsonException(
                    JsonPath.ROOT, "has a property name of more than " + WireCodec.MAX_KEY_CHARS + " characters");
        } catch (JsonProcessingException e) {
            JsonLocation location = e.getLocation();
            throw new InvalidJsonException(
                    JsonPath.ROOT,
                    "is not valid JSON"
                            + (location == null
                                    ? ""
                                    : " near line " + location.getLineNr() + ", column " + location.getColumnNr()));
        } catch (IOException e) {
            throw new InvalidJsonException(JsonPath.ROOT, "is not valid UTF-8");
        }
    }

    private static String decodeUtf8(byte[] bytes) throws CharacterCodingException {
        String text = StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes))
                .toString();
        return !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK ? text.substring(1) : text;
    }

    private @Nullable Object readValue(JsonPath path, int depth) throws IOException {
        JsonToken token = in.currentToken();
        if (token.isStructStart() && depth == maxDepth) {
            throw new InvalidJsonException(path, "is nested more than " + maxDepth + " levels deep");
        }
        return switch (token) {
            case START_OBJECT -> readObject(path, depth + 1);
            case START_ARRAY -> readArray(path, depth + 1);
            case VALUE_STRING -> in.getText();
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> new NumberText(in.getText());
            case VALUE_TRUE, VALUE_FALSE -> in.getBooleanValue();
            default -> null;
        };
    }

    private Map<String, @Nullable Object> readObject(JsonPath path, int depth) throws IOException {
        Map<String, @Nullable Object> properties = new LinkedHashMap<>();
        while (in.nextToken() != JsonToken.END_OBJECT) {
            String name = in.currentName();
            if (properties.containsKey(name)) {
                throw new InvalidJsonException(path.property(name), "occurs twice");
            }
            in.nextToken();
            properties.put(name, readValue(path.property(name), depth));
        }
        return properties;
    }

    private List<@Nullable Object> readArray(JsonPath path, int depth) throws IOException {
        List<@Nullable Object> elements = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            elements.add(readValue(path.element(elements.size()), depth));
        }
        return elements;
    }

    /** Returns the exception for a value that has the wrong JSON type. */
    static InvalidJsonException wrongType(JsonPath path, String expected, @Nullable Object value) {
        return new InvalidJsonException(path, "must be " + expected + ", was " + describeType(value));
    }

    private static String describeType(@Nullable Object value) {
        if (value instanceof Map) {
            return "an object";
        } else if (value instanceof List) {
            return "an array";
        } else if (value instanceof String) {
            return "a string";
        }
        return value instanceof NumberText ? "a number" : String.valueOf(value);
    }
}
