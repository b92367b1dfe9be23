package dev.muster.entityapi.codec;

/**
 * Thrown when an operation is not possible during a rolling release: this release cannot read a request, or it would
 * store data that some members cannot read. The operation had no effect. The caller retries, because the entity may
 * have moved to the other release or the rollout may be over by then.
 */
public final class ReleaseMismatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. The message describes what is not possible, as a clause without a final period. */
    public ReleaseMismatchException(String message) {
        super(message);
    }

    public ReleaseMismatchException(String message, Throwable cause) {
        super(message, cause);
    }
}
