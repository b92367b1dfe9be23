package dev.muster.sharding;

/**
 * Indicates that a request's {@linkplain EntityRef#once(String) idempotency key} has been used and its reply has expired or been
 * erased, or that the key is too old for the entity to check. The request did not run this time, but may have run before.
 * Do not retry it; check the entity's state instead.
 *
 * <p>A keyed request also fails in this way if it has started a pipe, and its {@linkplain Waiting deferred reply} was lost.
 */
public final class RequestForgotten extends EntityException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public RequestForgotten(String message) {
        super(FailureReason.KEY_EXPIRED, RequestOutcome.UNKNOWN, message);
    }

    RequestForgotten(FailureReason reason, RequestOutcome outcome, String message) {
        super(reason, outcome, message);
    }
}
