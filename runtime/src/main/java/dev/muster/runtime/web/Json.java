package dev.muster.runtime.web;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.io.CharacterEscapes;
import com.fasterxml.jackson.core.io.SerializedString;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes the one piece of JSON that is easy to get wrong: a string. */
public final class Json {
    /** No mapper, which a node that is asked whether it is ready should not have to load. */
    private static final JsonFactory FACTORY = new JsonFactory().setCharacterEscapes(new Escapes());

    /** Writes one value, or the members of one object. */
    @FunctionalInterface
    interface JsonWriter {
        void writeTo(JsonGenerator json) throws IOException;
    }

    private Json() {}

    /** {@code text} in quotes, with everything escaped that JSON wants escaped, and {@code <} too, so that it is safe in HTML. */
    public static String quote(String text) {
        Objects.requireNonNull(text, "text");
        return writer(json -> json.writeString(text));
    }

    /** The object with these members, on one line. */
    static String writeObject(JsonWriter fields) {
        return writer(json -> {
            json.writeStartObject();
            fields.writeTo(json);
            json.writeEndObject();
        });
    }

    private static String writer(JsonWriter writer) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            writer.writeTo(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** Also what would end a script, or a line of one, and halves of characters, which UTF-8 cannot carry alone. */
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
