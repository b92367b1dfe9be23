package dev.muster.entities.foundation.request;

/** Whether the owner of an entity has room and time for a request. */
public enum Admission {
    ACCEPTED,
    /** The entity's queue holds its share of the memory budget. Other entities still have room. */
    ENTITY_FULL,
    /** The memory budget has no room for further queued requests, whichever entity they are for. */
    QUEUES_FULL,
    /** The entity is not in memory, and the memory budget has no room for another activation. */
    ACTIVATIONS_FULL,
    /** The entity is not in memory, and entities that cannot be evicted leave no room for it. */
    MEMORY_FULL,
    /** The request is a tell, and those that wait at its entity hold their share of the memory budget. */
    ENTITY_STALLED,
    /** The request is a tell to a type that has waiting tells, and the node has no room for more of those. */
    TYPE_STALLED,
    /** The request is an ask that would time out before its turn. */
    TOO_LATE;

    /** Returns whether there may be no room for minutes, so that pausing the sender would not help. */
    public boolean isStalled() {
        return this == ENTITY_STALLED || this == TYPE_STALLED;
    }
}
