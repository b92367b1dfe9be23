package dev.muster.entityapi.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import dev.muster.entityapi.codec.WireCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.AbstractCollection;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses JSON into maps, collections, strings, booleans, nulls and {@link NumberText}. Jackson's own tree would convert
 * each number before its target type is known, which can round it.
 *
 * <p>An object for each value would take up to 35 times the size of the text. So the parser records two integers for
 * each token, and the elements of an array become objects only while they are iterated. An object inside another is
 * an {@link Unread} until {@link #read} is called.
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

    /** A JSON object whose map has not been built yet. */
    private record Unread(JsonTree tree, int token) {}

    static final int BYTES_PER_TOKEN = 2 * Integer.BYTES;

    private static final int STRING = -1;
    private static final int NUMBER = -2;
    private static final int TRUE = -3;
    private static final int FALSE = -4;
    private static final int NULL = -5;

    private final JsonParser in;
    private final int maxDepth;

    /** The texts of all names, strings and numbers, one after the other. */
    private final StringBuilder texts = new StringBuilder();

    /** Where the text of each token begins. It ends where that of the next begins. */
    private final int[] textStarts;

    /** A negative constant for a scalar. For a container, twice the index after its last token, plus 1 for an object. */
    private final int[] kinds;

    private int tokens;

    private JsonTree(JsonParser in, int maxDepth, int maxTokens) {
        this.in = in;
        this.maxDepth = maxDepth;
        this.textStarts = new int[maxTokens];
        this.kinds = new int[maxTokens];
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
            JsonTree tree = new JsonTree(in, maxDepth, JsonCost.of(json).tokens());
            tree.recordValue(JsonPath.ROOT, 0);
            if (in.nextToken() != null) {
                throw new InvalidJsonException(JsonPath.ROOT, "has more than one JSON value");
            }
            return read(tree.valueAt(0));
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

    private void recordValue(JsonPath path, int depth) throws IOException {
        JsonToken token = in.currentToken();
        if (token.isStructStart() && depth == maxDepth) {
            throw new InvalidJsonException(path, "is nested more than " + maxDepth + " levels deep");
        }
        switch (token) {
            case START_OBJECT -> recordObject(path, depth + 1);
            case START_ARRAY -> recordArray(path, depth + 1);
            case VALUE_STRING -> addToken(STRING, in.getText());
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> addToken(NUMBER, in.getText());
            case VALUE_TRUE -> addToken(TRUE, "");
            case VALUE_FALSE -> addToken(FALSE, "");
            default -> addToken(NULL, "");
        }
    }

    private void recordObject(JsonPath path, int depth) throws IOException {
        int start = tokens;
        addToken(NULL, "");
        Set<String> names = new HashSet<>();
        while (in.nextToken() != JsonToken.END_OBJECT) {
            String name = in.currentName();
            if (!names.add(name)) {
                throw new InvalidJsonException(path.property(name), "occurs twice");
            }
            addToken(STRING, name);
            in.nextToken();
            recordValue(path.property(name), depth);
        }
        kinds[start] = 2 * tokens + 1;
    }

    private void recordArray(JsonPath path, int depth) throws IOException {
        int start = tokens;
        addToken(NULL, "");
        for (int index = 0; in.nextToken() != JsonToken.END_ARRAY; index++) {
            recordValue(path.element(index), depth);
        }
        kinds[start] = 2 * tokens;
    }

    private void addToken(int kind, String text) {
        kinds[tokens] = kind;
        textStarts[tokens++] = texts.length();
        texts.append(text);
    }

    /** Returns a value of a map or a collection in its usable form. */
    static @Nullable Object read(@Nullable Object value) {
        return value instanceof Unread object ? object.tree.propertiesAt(object.token) : value;
    }

    private @Nullable Object valueAt(int token) {
        return switch (kinds[token]) {
            case STRING -> textAt(token);
            case NUMBER -> new NumberText(textAt(token));
            case TRUE -> true;
            case FALSE -> false;
            case NULL -> null;
            default -> kinds[token] % 2 == 1 ? new Unread(this, token) : new Elements(token);
        };
    }

    private String textAt(int token) {
        return texts.substring(textStarts[token], token + 1 < tokens ? textStarts[token + 1] : texts.length());
    }

    /** Returns the token after a value and everything in it. */
    private int skip(int token) {
        return kinds[token] < 0 ? token + 1 : kinds[token] / 2;
    }

    private Map<String, @Nullable Object> propertiesAt(int token) {
        Map<String, @Nullable Object> properties = new LinkedHashMap<>();
        for (int name = token + 1; name < skip(token); name = skip(name + 1)) {
            properties.put(textAt(name), valueAt(name + 1));
        }
        return properties;
    }

    private final class Elements extends AbstractCollection<@Nullable Object> {
        private final int array;

        Elements(int array) {
            this.array = array;
        }

        @Override
        public int size() {
            int size = 0;
            for (int token = array + 1; token < skip(array); token = skip(token)) {
                size++;
            }
            return size;
        }

        @Override
        public Iterator<@Nullable Object> iterator() {
            return new Iterator<@Nullable Object>() {
                private int token = array + 1;

                @Override
                public boolean hasNext() {
                    return token < skip(array);
                }

                @Override
                public @Nullable Object next() {
                    Object element = valueAt(token);
                    token = skip(token);
                    return element;
                }
            };
        }
    }

    /** Returns the exception for a value that has the wrong JSON type. */
    static InvalidJsonException wrongType(JsonPath path, String expected, @Nullable Object value) {
        return new InvalidJsonException(path, "must be " + expected + ", was " + describeType(value));
    }

    private static String describeType(@Nullable Object value) {
        if (value instanceof Map || value instanceof Unread) {
            return "an object";
        } else if (value instanceof Collection) {
            return "an array";
        } else if (value instanceof String) {
            return "a string";
        }
        return value instanceof NumberText ? "a number" : String.valueOf(value);
    }
}
