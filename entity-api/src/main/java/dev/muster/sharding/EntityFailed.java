package dev.muster.sharding;

/**
 * Indicates that the entity's code threw or returned null, that its stored state could not be read, or that it is down
 * after repeated failures. The message contains the type and text of the fault, or the time until the entity restarts.
 *
 * <p>The state is unchanged, with one exception: if the function passed to {@link Persisted#thenReply} threw after the
 * commit, the write remains. The entity restarts from its stored state.
 */
public final class EntityFailed extends EntityException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public EntityFailed(String message) {
        super(FailureReason.ENTITY_FAILED, RequestOutcome.UNKNOWN, message);
    }

    /**
     * Creates an exception with the given detail message and cause. The cause is available only in the process where
     * the failure occurred.
     */
    public EntityFailed(String message, Throwable cause) {
        super(FailureReason.ENTITY_FAILED, RequestOutcome.UNKNOWN, message, cause);
    }

    EntityFailed(FailureReason reason, RequestOutcome outcome, String message) {
        super(reason, outcome, message);
    }
}
