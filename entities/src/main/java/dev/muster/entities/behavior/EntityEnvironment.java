package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.watch.EventHistory;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import java.time.Instant;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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

    /** Returns the actor system or the simulated node, through which other modules find their part of a node. */
    default @Nullable Object host() {
        return null;
    }

    /** Returns null if this host does not enforce rate limits. */
    default @Nullable CallLimits rateLimits() {
        return null;
    }

    /** Returns the source of stored events for followers that are behind. */
    default EventHistory eventHistory() {
        return EventHistory.NONE;
    }

    /**
     * Returns an object that identifies the calling thread. It is used to detect whether a call comes from the entity's
     * own handler.
     */
    Object currentThread();

    /** Reports that an entity cannot start because this release cannot decode its stored state. */
    default void onStateUnreadable(TypeProtocol protocol, EntityName entity, Cbor state, String reason) {}

    /** Reports that an entity whose stored data was unreadable has started. */
    default void onReadableAgain(EntityName entity) {}

    /** Reports that a shard has stopped on this node, together with its entities. */
    default void onShardStopped(Predicate<EntityName> isInShard) {}

    /**
     * Reports that the entity's code has thrown or that the entity could not start, before it restarts. A node only
     * logs this, but a test kit throws it.
     *
     * @param caller receives the failure as its reply; is one-way if nobody waits for one
     */
    default void onEntityFailed(Throwable cause, ReplyTo caller) {}

    /**
     * Returns whether a request waits for room. If not, it fails.
     */
    default boolean waitsForOutbox() {
        return true;
    }

    /**
     * Is called with a handler's effect before it is encoded. An exception fails the handler, and nothing is stored.
     */
    default void checkEffect(BehaviorOutput effect) {}

    /**
     * Offers the mailbox message of a completed pipe to the host, and returns whether the host has taken it over.
     * Otherwise it goes to the activation that started the pipe. Thread safe.
     */
    default boolean tryRedirectPipeResult(Object message) {
        return false;
    }
}
