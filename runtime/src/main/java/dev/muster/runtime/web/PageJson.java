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
import org.jspecify.annotations.Nullable;

/** JSON that is safe in HTML. It is written without Jackson's mapper, which a node that is asked whether it is ready should not have to load. Thread safe. */
public final class PageJson {
    private static final JsonFactory FACTORY = new JsonFactory().setCharacterEscapes(new Escapes());

    /** Writes one value, or the members of one object. */
    @FunctionalInterface
    public interface Content {
        void writeTo(JsonGenerator json) throws IOException;
    }

    private PageJson() {}

    /** The object with these members, on one line. */
    public static String object(Content members) {
        return value(json -> {
            json.writeStartObject();
            members.writeTo(json);
            json.writeEndObject();
        });
    }

    static String value(Content value) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            value.writeTo(json);
        } catch (IOException unwritable) {
            throw new UncheckedIOException(unwritable);
        }
        return text.toString();
    }

    /** Also what would end a script, or a line of one, and halves of characters, which UTF-8 cannot carry alone. */
    private static final class Escapes extends CharacterEscapes {
        private static final long serialVersionUID = 1L;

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
