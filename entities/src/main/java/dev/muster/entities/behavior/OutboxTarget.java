package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;

/**
 * The internal view of an {@code EntityRef} as the receiver of outbox messages, which are stored before they are sent.
 */
public interface OutboxTarget {
    /**
     * Casts a reference to an outbox target.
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

    /** Returns the type and ID of the receiver. */
    EntityName entityName();

    /** Returns the context of a message that the calling thread sends now. */
    RequestContext contextToSend();

    /** Returns the text that is stored with the message but not sent, for an {@link OutboxObserver}. */
    default String tag() {
        return "";
    }

    /**
     * Encodes a request to this entity for storage in the sender's outbox.
     *
     * @throws IllegalArgumentException if the receiver is not persistent, and so cannot detect duplicates
     * @throws UnserializableMessage if the request is not in the receiver's protocol or cannot be encoded
     */
    EncodedValue encodeRequest(Object request);

    /**
     * Checks that all live releases can read a request that an entity on another node is going to store.
     *
     * @throws ReleaseMismatchException if a release that is running, or may be
     *     rolled back to, could not deliver it
     */
    default void requireReadable(String senderType, EncodedValue request) {}

    /** Returns whether {@link #requireReadable} accepts a request. */
    default boolean isReadable(String senderType, EncodedValue request) {
        try {
            requireReadable(senderType, request);
            return true;
        } catch (ReleaseMismatchException unreadable) {
            return false;
        }
    }
}
