package dev.muster.entityapi.json;

import org.jspecify.annotations.Nullable;

/**
 * Indicates that a JSON document is malformed or is not a value of the expected type. The message is safe to return to
 * its sender.
 */
public final class InvalidJsonException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String field;

    InvalidJsonException(JsonPath path, String problem) {
        this(path, problem, null);
    }

    /** The cause is what the application's code threw; it is not meant for the sender. */
    InvalidJsonException(JsonPath path, String problem, @Nullable Throwable cause) {
        super((path.isRoot() ? "the body" : path) + " " + problem, cause, false, false);
        this.field = path.toString();
    }

    /** Returns the path of the invalid field, such as {@code items[2].price}; empty for the document as a whole. */
    public String field() {
        return field;
    }
}
