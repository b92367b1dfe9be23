package dev.muster.runtime.consumer;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;

/** Takes the messages that a consumer has for entities because of an event. They are sent once the function has returned. */
public interface Sender {
    /**
     * Sends a message. The entity handles it once, and those that come from events of one entity in their order.
     *
     * @throws IllegalArgumentException when the node does not know the type, or the id is empty, too long, or not Unicode
     * @throws UnserializableMessage when the message cannot be encoded or is too large
     * @throws IllegalStateException when the consumer's function has already returned
     */
    <E extends Entity<E>> void send(Class<E> type, String id, Request<E, ?> message);
}
