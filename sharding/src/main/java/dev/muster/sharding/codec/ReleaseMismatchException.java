package dev.muster.sharding.codec;

/**
 * This release of the application cannot do something yet that another one can: read a request, or store what all members can read. Nothing was
 * done. Whoever asked does so again, as the other release may have taken over by then.
 */
public final class ReleaseMismatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** With a clause without full stop that says what cannot be done. */
    public ReleaseMismatchException(String message) {
        super(message);
    }

    /** With the cause. */
    public ReleaseMismatchException(String message, Throwable cause) {
        super(message, cause);
    }
}
