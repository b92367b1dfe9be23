package dev.muster.sharding.core.entity;

/** The commands that control the lifecycle of an {@link Activation}. */
enum LifecycleCommand {
    /** Activates the entity without a request. */
    ACTIVATE,
    /** Passivates the entity after it has handled the messages ahead of this command. */
    PASSIVATE,
    /** Like {@link #PASSIVATE}, but canceled if the entity has become busy since it was selected for passivation. */
    EVICT,
    /** Ends the restart backoff, so that the next request can activate the entity. */
    END_BACKOFF,
    /** Stops the entity immediately, because its shard has stopped. */
    TERMINATE
}
