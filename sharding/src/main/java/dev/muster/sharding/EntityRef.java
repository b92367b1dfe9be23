package dev.muster.sharding;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;

/**
 * The address of one entity, wherever in the cluster it lives, and whether or not it is in memory now. Cheap to make and to
 * hold; safe for use from any thread.
 *
 * @param <E> the entity class
 */
public interface EntityRef<E extends Entity<E>> {
    /** The entity's id. */
    String id();

    /**
     * Sends a request and returns its reply, within the entity type's {@link EntitySettings#askTimeout() ask timeout}.
     *
     * <p>The stage fails with an {@link EntityException}: {@link RequestRejected}, {@link EntityFailed}, {@link WriteFailed},
     * {@link Overloaded}, {@link NotOwner}, {@link UnserializableMessage}, or {@link AskTimeout}. After {@code AskTimeout} the request may or may not have been
     * carried out. It completes on one of the entity threads, or on a thread that waits for it, so callbacks should not block.
     *
     * <p>While two releases of the application serve, the owner may not know a request yet. It does nothing then, and the request is sent again, at
     * intervals that grow to a second, until it is answered or its time is up. Requests that were sent after it may overtake it.
     */
    <R> CompletionStage<R> ask(Request<E, R> request);

    /** As {@link #ask(Request)}, with its own timeout, which must be positive. */
    <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout);

    /**
     * Sends a request and forgets it: at most once, without an answer. One that its owner does not know yet is repeated as an {@link #ask(Request)}
     * is, for the type's ask timeout; then it is dropped, which is counted and logged. So is what a handler tells when too much waits on this node, as it
     * leaves only after the handler has ended.
     *
     * @throws UnserializableMessage when the request cannot be encoded
     * @throws Overloaded when too much waits on this node for the way to the entity; nothing was sent
     * @throws NotOwner when an entity sends it whose node may not act for entities now; nothing was sent
     */
    void tell(Request<E, ?> request);

    /**
     * Asks under a key of yours, such as the number of an order, so that the request runs once, however often it is sent. The entity stores the answer
     * with what the request has changed, and gives it again to whoever asks again. Only for entities that store something.
     *
     * <p>This form is for retries within an hour, the time for which answers are kept unless it is set otherwise. Whoever tries again later has to say
     * when the key was used first: {@link #once(String, Instant)}.
     *
     * @param key of 1 to 200 characters; names one request to this entity
     * @throws IllegalStateException when the entity stores nothing
     */
    default OnceRef<E> once(String key) {
        return once(key, Instant.now());
    }

    /**
     * As {@link #once(String)}, for a key that may be older than what the entity remembers. Then it fails with {@link RequestForgotten} and does not run.
     *
     * @param firstTried when the key was used first, as you have stored it with the key
     */
    default OnceRef<E> once(String key, Instant firstTried) {
        throw new UnsupportedOperationException("this EntityRef does not support once(...)");
    }

    /**
     * Sends a request and blocks until its reply arrives. Use it in tests, in application threads and inside {@link
     * Entity#pipeBlocking}. In a handler it works, but it blocks the entity and logs a warning; use {@link Entity#pipe}.
     *
     * @throws EntityException the failure that the stage of {@link #ask(Request)} would have
     * @throws IllegalStateException if an entity awaits its own reply; nothing is sent then
     */
    default <R> R await(Request<E, R> request) {
        return EntityException.joinAndUnwrap(ask(request));
    }
}
