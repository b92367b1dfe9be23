package dev.muster.entities.lifecycle;

/** Where an entity is in its {@link Lifecycle}. */
public enum Phase {
    /** The entity has no instance, and its mailbox may close. */
    INACTIVE,
    /** The entity is being added to the list of remembered entities. */
    REGISTERING,
    /** An instance is being created and loaded. */
    RECOVERING,
    /** The entity is erased, and an instance serves reads from its initial state. It runs no timers, and writes only its tombstone. */
    DORMANT,
    /** The only phase in which inputs can start a write. */
    ACTIVE,
    WRITING,
    /** The list of remembered entities is recording that the entity is about to be erased. */
    MARKING,
    /** The entity's stored data is being erased. */
    ERASING,
    /** The erased entity is being removed from the list of remembered entities. */
    UNREGISTERING,
    /** The entity is waiting for its restart backoff to end. */
    BACKING_OFF,
    /** A remembered entity is waiting for its node to get a lease. */
    AWAITING_LEASE
}
