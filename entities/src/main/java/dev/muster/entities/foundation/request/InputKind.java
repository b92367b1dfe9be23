package dev.muster.entities.foundation.request;

/** The kinds of input that a {@link RequestObstacle} treats differently. */
public enum InputKind {
    TELL,
    ASK,
    /** An ask with an idempotency key. */
    KEYED_ASK,
    /** An ask without a key that the application has declared to be a read. */
    QUERY,
    /**
     * An ask from an entity that has no earlier request waiting. The blocked entity may be waiting for that sender, also
     * through others.
     */
    CALLBACK,
    /** An outbox message, a reply to one, a reminder, a timer, a pipe's result or the poll of a watch. */
    OWN_WORK
}
