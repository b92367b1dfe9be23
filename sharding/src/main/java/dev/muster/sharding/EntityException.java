package dev.muster.sharding;

import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * The base class of all failures of a request to an entity. The subclass determines whether the request may have taken
 * effect, and therefore whether a retry is safe:
 *
 * <ul>
 *   <li>{@link RequestRejected}: no effect. The handler rejected the request.
 *   <li>{@link Overloaded}: no effect. A queue was full; retry later.
 *   <li>{@link NotOwner}: no effect. The node that received the request could not run it; retry.
 *   <li>{@link RequestForgotten}: no effect now, but an earlier request with the same idempotency key may have run.
 *   <li>{@link UnserializableMessage}: no effect, unless only the reply could not be serialized.
 *   <li>{@link EntityFailed}: no effect, unless only the reply function failed after the write.
 *   <li>{@link WriteFailed}: unknown. The write may have been stored before the store failed.
 *   <li>{@link AskTimeout}: unknown. The request may have run, and may still run later.
 * </ul>
 *
 * <p>{@link EntityRef#await} throws these exceptions directly. The stage returned by {@link EntityRef#ask(Request)}
 * completes exceptionally with them, so {@code join()} and dependent stages wrap them in a {@link CompletionException}.
 */
public abstract sealed class EntityException extends RuntimeException
        permits RequestRejected,
                RequestForgotten,
                AskTimeout,
                EntityFailed,
                WriteFailed,
                Overloaded,
                NotOwner,
                UnserializableMessage {
    private static final long serialVersionUID = 1L;

    /**
     * Blocks until the stage completes. If it failed with an {@code EntityException}, throws that exception without its
     * {@link CompletionException} wrapper.
     */
    static <R> R joinAndUnwrap(CompletionStage<R> reply) {
        try {
            return reply.toCompletableFuture().join();
        } catch (CompletionException failure) {
            if (failure.getCause() instanceof EntityException cause) {
                cause.addSuppressed(failure);
                throw cause;
            }
            throw failure;
        }
    }

    EntityException(String message) {
        super(message);
    }

    EntityException(String message, Throwable cause) {
        super(message, cause);
    }
}
