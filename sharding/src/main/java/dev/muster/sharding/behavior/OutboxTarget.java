package dev.muster.sharding.behavior;

import dev.muster.sharding.EntityRef;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.request.EntityName;

/** A reference to an entity, for messages to it that are stored before they are sent. */
public interface OutboxTarget {
    /**
     * Returns a reference as the receiver of stored messages.
     *
     * @throws IllegalArgumentException if Muster did not create the reference
     */
    static OutboxTarget of(EntityRef<?> entity) {
        if (entity instanceof OutboxTarget target) {
            return target;
        }
        throw new IllegalArgumentException(
                "the receiver of a stored message must be a reference returned by entity(...), was a "
                        + entity.getClass().getName());
    }

    /** Which entity. */
    EntityName entityName();

    /**
     * A request to it, as it is stored.
     *
     * @throws IllegalArgumentException when the entity stores nothing, so that it could not know what it has handled
     * @throws UnserializableMessage when the entity has no such request, or it cannot be encoded
     */
    EncodedValue encodeRequest(Object request);

    /**
     * Checks a request that an entity on another node is going to store.
     *
     * @throws dev.muster.sharding.codec.ReleaseMismatchException when a release that serves, or may come back, could not deliver it
     */
    default void requireReadable(String senderType, EncodedValue request) {}
}
