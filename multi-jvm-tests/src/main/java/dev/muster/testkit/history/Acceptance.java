package dev.muster.testkit.history;

/**
 * Whether an external system, such as a journal or store, accepted a side effect of an entity. See
 * {@link Event.Effect}.
 */
public enum Acceptance {
    /** The side effect was applied. */
    ACCEPTED,
    /** The side effect was rejected because it came from a stale epoch. */
    REJECTED
}
