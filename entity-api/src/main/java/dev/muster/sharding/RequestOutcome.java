package dev.muster.sharding;

/**
 * Whether a failed request has taken effect, which determines whether it is safe to send it again.
 *
 * @see EntityException#outcome()
 */
public enum RequestOutcome {
    /** The request had no effect. */
    NOT_APPLIED,
    /**
     * The request may have taken effect. Check the entity's state, or retry with the same
     * {@linkplain EntityRef#once(String) idempotency key}.
     */
    UNKNOWN,
    /** The request has taken effect. Either its reply could not be delivered, or it ran a workflow that was undone. */
    APPLIED
}
