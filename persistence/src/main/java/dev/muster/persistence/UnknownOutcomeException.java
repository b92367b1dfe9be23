package dev.muster.persistence;

/**
 * Thrown when the outcome of a write is unknown, typically because the store timed out. The write may have been stored,
 * may be stored later, or may never be stored. The entity that attempted it must stop. Its next recovery resolves the
 * uncertainty: from then on, the write is either visible or fenced off.
 */
public final class UnknownOutcomeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param description names the written data in the message, such as {@code "a state of [Cart|1]"}
     * @param cause the error that the store's client reported
     */
    public UnknownOutcomeException(String description, Throwable cause) {
        super(
                "The outcome of writing " + description + " is unknown, because the store did not respond in time.",
                cause);
    }
}
