package dev.muster.sharding;

import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * The base class of all failures of a request to an entity. {@link #outcome()} returns whether the request may have
 * taken effect, and therefore whether a retry is safe. {@link #reason()} returns why it failed, and
 * {@link #safeMessage()} a description for callers outside the application. {@link #getMessage()} is meant for the log,
 * and its wording may change.
 *
 * <ul>
 *   <li>{@link RequestRejected}: no effect, unless the request ran a workflow that was undone, or its idempotency
 *       key was used before.
 *   <li>{@link Overloaded}: no effect, unless the handler had deferred its reply. A queue was full.
 *   <li>{@link NotOwner}: no effect, unless the handler had deferred its reply, or this node's release could read only a
 *       part of the reply. Otherwise, no node could run the request.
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

    private final FailureReason reason;
    private final RequestOutcome outcome;

    /**
     * Creates an exception of the class that belongs to the reason, for example to simulate a failure in a test.
     *
     * @throws IllegalArgumentException if the reason is {@link FailureReason#TIMEOUT}, which needs the details that
     *     the constructor of {@link AskTimeout} takes
     */
    public static EntityException of(FailureReason reason, RequestOutcome outcome, String message) {
        Objects.requireNonNull(outcome, "outcome");
        return switch (reason) {
            case REJECTED, KEY_REUSED, KEY_FROM_THE_FUTURE -> new RequestRejected(reason, outcome, message, null);
            case KEY_EXPIRED -> new RequestForgotten(reason, outcome, message);
            case OVERLOADED -> new Overloaded(reason, outcome, message);
            case UNAVAILABLE, OVERTAKEN -> new NotOwner(reason, outcome, message);
            case ENTITY_FAILED -> new EntityFailed(reason, outcome, message);
            case UNSERIALIZABLE -> new UnserializableMessage(reason, outcome, message);
            case WRITE_FAILED -> new WriteFailed(reason, outcome, message);
            case TIMEOUT -> throw new IllegalArgumentException("reason must not be TIMEOUT; create an AskTimeout");
        };
    }

    /** Returns why the request has failed. */
    public final FailureReason reason() {
        return reason;
    }

    /** Returns whether the request has taken effect. The result covers all attempts that Muster made for this call. */
    public final RequestOutcome outcome() {
        return outcome;
    }

    /**
     * Returns a description that can be sent to callers outside the application. For a rejection, this is its reason.
     * For other failures it is a fixed sentence, because {@link #getMessage()} can contain the addresses of members and
     * the text of other exceptions.
     */
    public final String safeMessage() {
        return switch (reason) {
            case REJECTED, KEY_FROM_THE_FUTURE -> RequestRejected.redact(getMessage());
            case KEY_REUSED ->
                "The idempotency key has already been used for another request, body or caller. This request did not run, but that one may have taken effect.";
            case KEY_EXPIRED -> "The idempotency key has expired.";
            case OVERLOADED -> "The service is overloaded.";
            case UNAVAILABLE, OVERTAKEN -> "The resource is temporarily unavailable.";
            case ENTITY_FAILED, UNSERIALIZABLE -> "The operation failed because of an internal error.";
            case WRITE_FAILED -> "The store did not confirm the write.";
            case TIMEOUT -> "The operation was not confirmed in time.";
        };
    }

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

    EntityException(FailureReason reason, RequestOutcome outcome, String message) {
        super(message);
        this.reason = reason;
        this.outcome = outcome;
    }

    EntityException(FailureReason reason, RequestOutcome outcome, String message, Throwable cause) {
        super(message, cause);
        this.reason = reason;
        this.outcome = outcome;
    }
}
