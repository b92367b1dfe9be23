package dev.muster.membership.wire;

/**
 * Refuses a value that usually comes from an outside caller, such as an id or a body. The message is written for that
 * caller, and a route sends it, so it must not quote another exception or a value that the application may have added.
 */
public final class InvalidInputException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    public InvalidInputException(String message) {
        super(message);
    }

    /** The cause is only for the log. */
    public InvalidInputException(String message, Throwable cause) {
        super(message, cause);
    }
}
