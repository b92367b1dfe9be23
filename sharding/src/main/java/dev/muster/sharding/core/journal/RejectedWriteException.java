package dev.muster.sharding.core.journal;

/** Fails a write that the journal has refused without storing anything, for example because it cannot be serialized. */
public final class RejectedWriteException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RejectedWriteException(Throwable cause) {
        super(cause);
    }
}
