package dev.muster.sharding;

/**
 * Indicates that the node that received a request could not run it. A retry goes to the current owner. The request had
 * no effect, unless its handler had {@linkplain Entity#replyLater deferred the reply}, or only its reply was refused;
 * {@link #outcome()} shows that. The possible causes are:
 *
 * <ul>
 *   <li>The entity's shard was moving to another node.
 *   <li>The node had no node lease, because too few members could reach it.
 *   <li>The request was queued too long behind a full outbox.
 *   <li>The entity stopped before it gave a deferred reply, and no time remained to send the request again.
 *   <li>During a rolling release, the owner did not support the request yet, or could not store its result until all
 *       members can read it. In this case {@link EntityRef#ask(Request)} has already retried until its timeout expired.
 *   <li>During a rolling release, the reply had a value that this node lacks, in a record that a request could write
 *       back. The request has run, so the outcome is {@link RequestOutcome#APPLIED} unless it is a query. A retry
 *       succeeds on a node of the other release.
 * </ul>
 *
 * <p>These causes share one exception type because callers react to them in the same way, and because a new subclass
 * would break exhaustive switches over {@link EntityException}.
 */
public final class NotOwner extends EntityException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public NotOwner(String message) {
        super(FailureReason.UNAVAILABLE, RequestOutcome.NOT_APPLIED, message);
    }

    NotOwner(FailureReason reason, RequestOutcome outcome, String message) {
        super(reason, outcome, message);
    }
}
