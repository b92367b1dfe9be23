package dev.muster.runtime.web;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.io.CharacterEscapes;
import com.fasterxml.jackson.core.io.SerializedString;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.json.InvalidJsonException;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.sharding.bridge.ValueCodec;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads and writes JSON for the handlers of routes. */
public final class Json {
    /** Uses only Jackson's streaming API, so that a readiness probe does not have to load an {@code ObjectMapper}. */
    private static final JsonFactory FACTORY = new JsonFactory().setCharacterEscapes(new Escapes());

    private static final ClassValue<JsonCodec> CODECS = new ClassValue<>() {
        @Override
        protected JsonCodec computeValue(Class<?> type) {
            try {
                return new JsonCodec(TypeCodec.of(type));
            } catch (IllegalArgumentException unsupported) { // It is not the fault of the client.
                throw new IllegalStateException(
                        "cannot read " + type.getName() + " from JSON: " + unsupported.getMessage(), unsupported);
            }
        }
    };

    /** Writes one JSON value, or the fields of one object. */
    @FunctionalInterface
    interface JsonWriter {
        void writeTo(JsonGenerator json) throws IOException;
    }

    private Json() {}

    /**
     * Returns a value as one line of JSON, in the form that {@link ServerSentEvents} sends. The value can be anything
     * that Muster can store, or a {@link dev.muster.runtime.ViewPage}. Null, which is the reply of type {@code Void},
     * becomes {@code null}.
     *
     * @throws UncheckedIOException if the value cannot be written
     */
    public static String of(@Nullable Object value) {
        return value == null ? "null" : write(json -> ValueCodec.writeJson(json, value));
    }

    /**
     * Reads a value, such as the body of a request, with the mapping and the limits of the HTTP API.
     *
     * @param type anything that Muster can store
     * @throws IllegalArgumentException if the text is not a value of the type. The message names the field, and a route
     *     sends it with status 400
     * @throws IllegalStateException if the type is not supported
     */
    @SuppressWarnings("unchecked") // Class.cast would refuse the value of a primitive type.
    public static <T> T parse(String text, Class<T> type) {
        JsonCodec codec = CODECS.get(type);
        try {
            return (T) codec.readStrictly(text.getBytes(StandardCharsets.UTF_8));
        } catch (InvalidJsonException invalid) {
            throw new InvalidInputException(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    /**
     * Returns {@code text} as a JSON string literal, including the quotes. In addition to what JSON requires, {@code <}
     * is escaped, so that the result can be embedded in an HTML script element.
     */
    @Internal
    public static String quote(String text) {
        Objects.requireNonNull(text, "text");
        return write(json -> json.writeString(text));
    }

    /** Returns a JSON object with the given fields, on one line. */
    static String writeObject(JsonWriter fields) {
        return write(json -> {
            json.writeStartObject();
            fields.writeTo(json);
            json.writeEndObject();
        });
    }

    /** Returns one JSON value, on one line. */
    static String write(JsonWriter writer) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            writer.writeTo(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /**
     * Also escapes characters that would end an HTML script element or a JavaScript line, and surrogates, which UTF-8
     * cannot encode when they are unpaired.
     */
    private static final class Escapes extends CharacterEscapes {
        private final int[] codes = standardAsciiEscapesForJSON();

        Escapes() {
            Arrays.fill(codes, 0, ' ', ESCAPE_CUSTOM);
            codes['<'] = ESCAPE_CUSTOM;
        }

        @Override
        public int[] getEscapeCodesForAscii() {
            return codes;
        }

        @Override
        public @Nullable SerializableString getEscapeSequence(int c) {
            boolean isEscaped = c < ' ' || c == '<' || c == 0x2028 || c == 0x2029 || Character.isSurrogate((char) c);
            return isEscaped ? new SerializedString(String.format("\\u%04x", c)) : null;
        }
    }
}
