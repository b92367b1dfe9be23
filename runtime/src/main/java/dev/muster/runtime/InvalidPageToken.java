package dev.muster.runtime;

/**
 * Indicates that the token in {@link ViewQuery#after} is damaged or belongs to another query. A node's routes and Spring
 * controllers respond with status 400.
 */
public final class InvalidPageToken extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public InvalidPageToken(String message) {
        super(message);
    }
}
