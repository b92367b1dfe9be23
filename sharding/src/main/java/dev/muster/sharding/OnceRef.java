package dev.muster.sharding;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Asks an entity under a key, so that the request runs once, however often it is sent: see {@link EntityRef#once(String)}.
 *
 * @param <E> the entity class
 */
public interface OnceRef<E extends Entity<E>> {
    /** As {@link #ask(Request, Duration)}, for half a minute, or for the entity type's ask timeout if that is longer. */
    <R> CompletionStage<R> ask(Request<E, R> request);

    /**
     * Sends the request, again and again across timeouts and failovers, until there is an answer or the time is up.
     *
     * <p>The stage fails with {@link RequestRejected}, {@link EntityFailed} and {@link UnserializableMessage} as that of an ask does, with
     * {@link RequestForgotten} when the key is too old, and with {@link AskTimeout} when the time is up. Then the request may have run, or may still
     * run; whoever asks again with the same key gets the answer that it had, or has it run now.
     */
    <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout);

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
