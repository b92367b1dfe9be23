package dev.muster.testkit.control;

/**
 * Thrown when a remote call, its result or a pushed event cannot be sent because it is not serializable or is too
 * large. The message identifies the offending value.
 */
public final class RefusedCallException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RefusedCallException(String message, Throwable cause) {
        super(message, cause);
    }

    RefusedCallException(String message) {
        super(message);
    }
}
