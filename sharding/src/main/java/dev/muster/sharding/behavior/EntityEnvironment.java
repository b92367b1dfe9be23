package dev.muster.sharding.behavior;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import java.time.Instant;

/** What entities find around them: others, and the time. Their cluster, or a test. */
public interface EntityEnvironment {
    /**
     * A reference to one entity, for {@code sender}, which may hold back what is sent by it.
     *
     * @throws IllegalArgumentException when the type is not known, or the id is not one
     */
    <T extends Entity<T>> EntityRef<T> entityRef(Class<T> type, String id, EntityBehavior sender);

    /** The time of day. */
    Instant now();

    /** Where workflows say that they are stuck. */
    default StuckWorkflows stuckWorkflows() {
        return new StuckWorkflows();
    }

    /** Who runs the code that asks for this: the present thread. */
    Object currentThread();
}
