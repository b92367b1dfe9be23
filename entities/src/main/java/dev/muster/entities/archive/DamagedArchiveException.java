package dev.muster.entities.archive;

/** Signals that the store has answered, but lacks a blob of an archive or has another in its place. */
final class DamagedArchiveException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    DamagedArchiveException(String message) {
        super(message);
    }
}
