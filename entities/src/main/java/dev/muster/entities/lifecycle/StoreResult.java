package dev.muster.entities.lifecycle;

/** How a read or a write has ended. */
public enum StoreResult {
    SUCCEEDED,
    /** Nothing was written, and the entity can continue from its stored state. */
    REJECTED,
    /** The stored state is unknown, and another node may have taken over the entity. */
    FAILED
}
