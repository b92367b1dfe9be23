package dev.muster.sharding.entity;

/** What an activation is told to do with its entity. */
enum LifecycleCommand {
    /** It should come into memory, without a request. */
    ACTIVATE,
    /** It should leave memory when it has handled what came before. */
    PASSIVATE,
    /** As {@link #PASSIVATE}, unless the entity has become busy since it was chosen to leave. */
    EVICT,
    /** It need not stay down any longer, and the next request may start it. */
    END_BACKOFF,
    /** Its shard has stopped, so it must end at once. */
    TERMINATE
}
