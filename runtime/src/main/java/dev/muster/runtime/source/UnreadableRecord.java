package dev.muster.runtime.source;

/**
 * Thrown by a source's function for a record that no retry will make readable. The record goes to the source's
 * {@link DeadLetters}. Without those, it stalls its partition like any other exception.
 */
public final class UnreadableRecord extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UnreadableRecord(String reason) {
        super(reason);
    }

    public UnreadableRecord(String reason, Throwable cause) {
        super(reason, cause);
    }
}
