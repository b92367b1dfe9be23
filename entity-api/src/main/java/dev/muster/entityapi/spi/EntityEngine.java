package dev.muster.entityapi.spi;

import dev.muster.sharding.Entity;

/** Creates what the module {@code entities} implements for the API. */
public interface EntityEngine {
    <E extends Entity<E>> EntityRuntime<E> newRuntime(Entity<E> entity, Runnable onActivate, Runnable onPassivate);

    WaitingReplies newWaitingReplies();
}
