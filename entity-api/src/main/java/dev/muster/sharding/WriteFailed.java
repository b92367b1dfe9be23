package dev.muster.sharding;

/**
 * Indicates that the store rejected an entity's write, or that the write failed.
 *
 * <p>A rejected write is not stored. This happens, for example, when another node has taken over the entity and the
 * store fences off the previous owner. A failed write may or may not be stored. The entity restarts from its stored
 * state, so a subsequent read shows which it was. Check the state before you retry, unless the request has an
 * {@linkplain EntityRef#once(String) idempotency key}.
 */
public final class WriteFailed extends EntityException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public WriteFailed(String message) {
        super(FailureReason.WRITE_FAILED, RequestOutcome.UNKNOWN, message);
    }

    /**
     * Creates an exception with the given detail message and cause. The cause is available only in the process where
     * the failure occurred.
     */
    public WriteFailed(String message, Throwable cause) {
        super(FailureReason.WRITE_FAILED, RequestOutcome.UNKNOWN, message, cause);
    }

    WriteFailed(FailureReason reason, RequestOutcome outcome, String message) {
        super(reason, outcome, message);
    }
}
