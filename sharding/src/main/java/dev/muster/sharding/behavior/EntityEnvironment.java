package dev.muster.sharding.behavior;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import java.time.Instant;

/**
 * The services that an entity gets from its host, such as references to other entities and the clock. A node and the
 * test kit each implement it.
 */
public interface EntityEnvironment {
    /**
     * Returns a reference to an entity. Messages sent through it are deferred while a handler of {@code sender} runs.
     *
     * @throws IllegalArgumentException if the type is unknown or the ID is invalid
     */
    <T extends Entity<T>> EntityRef<T> entityRef(Class<T> type, String id, EntityBehavior sender);

    /** Returns the wall-clock time. */
    Instant now();

    /** Returns the registry of stuck workflows. */
    default StuckWorkflows stuckWorkflows() {
        return new StuckWorkflows();
    }

    /**
     * Returns an object that identifies the calling thread. It is used to detect whether a call comes from the entity's
     * own handler.
     */
    Object currentThread();
}
