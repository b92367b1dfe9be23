package dev.muster.sharding;

/**
 * The request that an entity's {@linkplain Entity#checkRequests check} sees for a {@link Feed} of its events. It has no
 * handler, and cannot be sent.
 *
 * @param <E> the entity class
 */
public record FeedRequest<E extends Entity<E>>() implements Request<E, Void> {}
