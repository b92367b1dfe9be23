package dev.muster.sharding;

/**
 * The live events of one entity, or the messages of a {@link Topic}. Subscribing to the feed itself starts from now,
 * with an {@link Update.Started}; {@link #after} resumes from a position.
 *
 * <p>Items arrive in order and never twice. Wherever one may be missing, the subscriber gets an {@link Update.Gap}. A
 * subscription survives hand-offs, failovers and releases, and lasts until it is canceled or its node stops, which is
 * signaled as {@link NotOwner}. It fails with {@link UnserializableMessage} if it needs an event that this release
 * cannot decode.
 *
 * <p>Subscribers are called on a thread pool of their own, one call at a time for each. A subscriber that is slow or
 * blocks delays only itself, and one that throws is canceled. Thread safe.
 *
 * @param <T> the type of the events or messages
 */
public interface Feed<T> extends LivePublisher<Update<T>> {
    /** Returns a publisher of everything after a position, which an {@link Update} on any node has reported. */
    LivePublisher<Update<T>> after(FeedPosition position);

    /**
     * Returns a publisher of the events of an entity after a sequence number; 0 means all of them. Unlike a
     * position, a number does not reveal that a restore has lost its event. For a topic, use
     * {@link #after(FeedPosition)}.
     *
     * @throws IllegalArgumentException if the number is negative
     */
    default LivePublisher<Update<T>> after(long sequenceNr) {
        return after(new FeedPosition(0, sequenceNr));
    }

    /**
     * Returns this feed for another caller. The entity's {@linkplain Entity#checkRequests check} sees the context, and a
     * subscription fails with {@link RequestRejected} as soon as it is refused. By default, a feed has the context of the
     * handler that has created it, or none. A topic has no check, so the context has no effect on it.
     */
    default Feed<T> withContext(RequestContext context) {
        return this;
    }

    /**
     * Returns the same events, each with the request context that was {@linkplain
     * EventSourcedEntity#storeContextWithEvents stored with it}. Call this before {@link #after}.
     *
     * @throws UnsupportedOperationException if this is a topic
     */
    default Feed<EventWithContext<T>> withContexts() {
        throw new UnsupportedOperationException("only the events of an entity have request contexts");
    }
}
