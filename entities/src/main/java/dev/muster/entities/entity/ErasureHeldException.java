package dev.muster.entities.entity;

/** Signals that an erasure, or a write behind it, has had no effect, because a consumer still needs the entity's events. */
final class ErasureHeldException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ErasureHeldException(String reason) {
        super("its erasure waits, because " + reason, null, false, false);
    }
}
