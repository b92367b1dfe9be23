package dev.muster.sharding;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * A reference that sends a request to an entity with an idempotency key, so that the request runs once however often it
 * is sent. Obtain one from {@link EntityRef#once(String)}, and use it for a single request and its retries. Thread
 * safe.
 *
 * @param <E> the entity class
 */
public interface OnceRef<E extends Entity<E>> {
    /**
     * Like {@link #ask(Request, Duration)}, with a timeout of 30 seconds, or the entity type's
     * {@linkplain EntitySettings#askTimeout() ask timeout} if that is longer.
     */
    <R> CompletionStage<R> ask(Request<E, R> request);

    /**
     * Sends the request, and resends it across timeouts and failovers until it gets a reply or {@code timeout} expires.
     *
     * <p>A reply or a {@link RequestRejected} is final. After {@link AskTimeout}, the request may have run or may still
     * run. It is then safe to ask again with the same key: you get the stored reply if the request has run, and
     * otherwise it runs now.
     *
     * @param timeout the total time for all attempts
     * @return a stage that completes with the reply or fails with an {@link EntityException}, as for
     *     {@link EntityRef#ask(Request)}. It fails with {@link RequestForgotten} if the key may have been used and
     *     its reply is gone. Callbacks should not block
     */
    <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout);

    /**
     * Sends the request as {@link #ask(Request)} does, and blocks until its reply arrives. Use it in tests, in
     * application threads and inside {@link Entity#pipeBlocking}. It also works in a handler, but blocks the entity and
     * logs a warning; use {@link Entity#pipe} there.
     *
     * @return the reply, or null if the reply type is {@code Void}
     * @throws EntityException if the request fails; see {@link #ask(Request, Duration)}
     * @throws IllegalStateException if an entity awaits its own reply; nothing is sent in that case
     */
    default <R> R await(Request<E, R> request) {
        return EntityException.joinAndUnwrap(ask(request));
    }
}
