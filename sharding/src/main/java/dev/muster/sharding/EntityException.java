package dev.muster.sharding;

import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Anything that keeps an entity from answering a request with its reply. Each kind says whether state may have changed:
 *
 * <pre>
 *  {@link RequestRejected}        no: the entity refused
 *  {@link Overloaded}             no: refused before the entity saw it
 *  {@link NotOwner}               no: it came to a node that does not host the entity any more, may not act for it, or is of another release
 *  {@link RequestForgotten}       perhaps, long ago: it had a key that the entity may have forgotten
 *  {@link UnserializableMessage}  no, unless it is the reply that could not be encoded
 *  {@link EntityFailed}           no, unless it failed as it made the reply after a write
 *  {@link WriteFailed}            perhaps: the store may have failed after the write
 *  {@link AskTimeout}             perhaps, now or later
 * </pre>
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

    /** Waits for an answer, and fails with one of these if that is why there is none. */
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
