package dev.muster.entities.behavior;

import dev.muster.entityapi.spi.EntityEngine;
import dev.muster.entityapi.spi.EntityRuntime;
import dev.muster.entityapi.spi.WaitingReplies;
import dev.muster.sharding.Entity;

/** The API loads this class by its name. */
public final class BehaviorEngine implements EntityEngine {
    @Override
    public <E extends Entity<E>> EntityRuntime<E> newRuntime(
            Entity<E> entity, Runnable onActivate, Runnable onPassivate) {
        return new BehaviorRuntime<>(entity, onActivate, onPassivate);
    }

    @Override
    public WaitingReplies newWaitingReplies() {
        return new DeferredReplyQueue();
    }
}
