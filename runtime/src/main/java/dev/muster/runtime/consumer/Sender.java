package dev.muster.runtime.consumer;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;

/**
 * Lets a consumer's function send messages to entities in response to an event. The messages are collected, and are
 * stored and sent only if the function returns normally. A sender is valid only during the call to which it was passed.
 *
 * <pre>{@code
 * .consumer("bills", Order.class, (event, to) ->
 *         to.send(Bill.class, event.event().customer(), new Bill.Add(event.event().cents())))
 * }</pre>
 */
public interface Sender {
    /**
     * Sends a message to an entity. The receiver handles it exactly once, and handles messages that result from the
     * events of one source entity in the order of those events. If the receiver rejects the message, the rejection is
     * logged and the consumer continues. A message that {@code checkRequests} refuses is retried instead, and appears in
     * {@link EventConsumer#stalledShares}.
     *
     * @param type the receiver's entity class, which must be event sourced or durable
     * @param id the receiver's entity id
     * @param message the request to send; its reply is discarded
     * @throws IllegalArgumentException if the type is not registered on this node, or the id is empty, too long or not
     *     well-formed Unicode
     * @throws UnserializableMessage if the message cannot be encoded or is too large
     * @throws IllegalStateException if the consumer's function has already returned
     */
    <E extends Entity<E>> void send(Class<E> type, String id, Request<E, ?> message);

    /**
     * Returns a sender whose messages carry a context. By default, they carry the one that is stored with the event. An
     * erasure has none.
     */
    default Sender withContext(RequestContext context) {
        throw new UnsupportedOperationException("this Sender does not support withContext(...)");
    }
}
