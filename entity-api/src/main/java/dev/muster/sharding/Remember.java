package dev.muster.sharding;

/**
 * Determines whether the entities of a type are reactivated automatically after their shard has moved or their node has
 * failed. Set it with {@link EntitySettings#withRemember}.
 */
public enum Remember {
    /**
     * An entity is activated only when a request arrives or stored work, such as a reminder, is due. This is the
     * default.
     */
    NOTHING,

    /**
     * The cluster records which entities are active and reactivates them, without a request, wherever their shard
     * moves. Use this for entities that are driven by timers.
     *
     * <p>Remembered entities are never passivated as idle or evicted, so all that have been used and not erased must
     * fit into the memory of the nodes that remain after a failure. Each activation costs a write, and the entity
     * starts working only after that write has committed.
     */
    ENTITIES
}
