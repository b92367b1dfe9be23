package dev.muster.entities.entity;

/** Signals that an erasure is refused, because it would remove the write of a later request. */
final class ErasureOvertakenException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ErasureOvertakenException(String entityLabel) {
        super(
                entityLabel + " was not erased, because a later request has changed it while the erasure was waiting",
                null,
                false,
                false);
    }
}
