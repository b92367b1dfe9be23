package dev.muster.sharding.testkit.simulation;

import com.typesafe.config.Config;
import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.entity.OutboxSender;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.entities.reference.ShardedOutboxSender;
import dev.muster.sharding.EntityType;
import java.util.List;
import java.util.Set;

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

    /** Is called when the cluster has removed a node, which by then has stopped or can never hold a lease again. */
    default void onNodeRemoved(SimulatedNode node) {}

    /** Describes the work outside of entities that is not finished, such as events that a consumer has not handled. */
    default List<String> describeUnfinishedWork() {
        return List.of();
    }

    default SuspendedSenders suspendedSenders() {
        return SuspendedSenders.NONE;
    }

    /** Returns whether the entities of a type always have a pipe open, so that this is no sign of unfinished work. */
    default boolean isAlwaysWaiting(String typeName) {
        return false;
    }

    /** Returns the wire names of a type's requests that the application has declared to be reads. */
    default Set<String> queriesOf(String typeName) {
        return Set.of();
    }

    /** Returns the services that a node's entities use. */
    default EntityEnvironment environment(SimulatedNode node) {
        return node;
    }

    /** Returns the sender of a node's outbox messages. */
    default OutboxSender outboxSender(SimulatedNode node) {
        return new ShardedOutboxSender(node.sendingDirectory());
    }

    /** Handles a command to a shard's wake-up schedule in place of that schedule, or returns false. */
    default boolean tryHandleWakeupCommand(Object message) {
        return false;
    }

    /** Returns whether entities are passivated exactly at their idle time, instead of by the next periodic sweep. */
    default boolean isPassivationExact() {
        return false;
    }

    /** Is called when the process of a node has ended. The other nodes may not have removed it yet. */
    default void onNodeStopped(SimulatedNode node) {}
}
