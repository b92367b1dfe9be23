package dev.muster.sharding;

/**
 * Indicates that a request was rejected because a queue was full. Treat this as back-pressure: retry later and at a
 * lower rate. The request had no effect, unless its handler had {@linkplain Entity#replyLater deferred the reply}, in
 * which case {@link #outcome()} is unknown.
 *
 * <p>The limit may be on the requests queued at the entity, on its pending pipes, on the deferred replies in one
 * {@link Waiting}, on the messages buffered for shards without a known owner, or on the messages queued for another
 * node.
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
