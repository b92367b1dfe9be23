package dev.muster.sharding.simulation;

import com.typesafe.config.Config;
import dev.muster.sharding.EntityType;
import java.util.List;

/** One release of the application that a {@link SimulatedCluster} runs. */
public interface SimulatedApplication {
    /** Returns the settings under {@code muster}, with their defaults. */
    Config config();

    /**
     * Returns the entity types for a node that is starting. Each node must get the same classes. The node is not usable
     * until {@link #onNodeStarted}.
     */
    List<EntityType<?>> entityTypes(SimulatedNode node);

    /** Is called when a node that hosts entities has started. */
    default void onNodeStarted(SimulatedNode node) {}

    /** Describes the work outside of entities that is not finished, such as events that a consumer has not handled. */
    default List<String> describeUnfinishedWork() {
        return List.of();
    }

    /** Returns whether the entities of a type always have a pipe open, so that this is no sign of unfinished work. */
    default boolean isAlwaysWaiting(String typeName) {
        return false;
    }
}
