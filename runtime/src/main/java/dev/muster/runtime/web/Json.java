package dev.muster.runtime.web;

import java.util.Objects;

/** Writes the one piece of JSON that is easy to get wrong: a string. */
public final class Json {
    private Json() {}

    /** {@code text} in quotes, with everything escaped that JSON wants escaped, and {@code <} too, so that it is safe in HTML. */
    public static String quote(String text) {
        Objects.requireNonNull(text, "text");
        return PageJson.value(json -> json.writeString(text));
    }
}
