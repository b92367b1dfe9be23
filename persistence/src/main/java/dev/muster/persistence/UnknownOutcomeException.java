package dev.muster.persistence;

/**
 * A write to a store that did not say in time what became of it: it may have been stored, be stored later, or never. The entity that
 * wrote must stop; recovery ends the uncertainty, because from then on the write is either there or refused.
 */
public final class UnknownOutcomeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Says what was written, with what the store's client saw. */
    public UnknownOutcomeException(String description, Throwable cause) {
        super(
                "The outcome of writing " + description + " is unknown, because the store did not respond in time.",
                cause);
    }
}
