package dev.muster.sharding;

/**
 * Indicates that a request was rejected because a queue was full. Treat this as back-pressure: retry later and at a
 * lower rate. The request had no effect, unless its handler had {@linkplain Entity#replyLater deferred the reply}, in
 * which case {@link #outcome()} is unknown.
 *
 * <p>The limit may be the node's memory budget, the entity's share of it, its pending pipes, or the deferred replies in
 * one {@link Waiting}. An overloaded entity also refuses the asks that it cannot answer within their timeout.
 */
public final class Overloaded extends EntityException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public Overloaded(String message) {
        super(FailureReason.OVERLOADED, RequestOutcome.NOT_APPLIED, message);
    }

    Overloaded(FailureReason reason, RequestOutcome outcome, String message) {
        super(reason, outcome, message);
    }
}
