package dev.muster.sharding;

/**
 * Indicates that a request, reply, event or state could not be encoded or decoded, or exceeds a size limit. Requests
 * and replies are limited to 16 MiB by default ({@code muster.largest-message}).
 *
 * <p>If the problem was the reply, the request has run and its write remains. Otherwise nothing was written.
 */
public final class UnserializableMessage extends EntityException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public UnserializableMessage(String message) {
        super(FailureReason.UNSERIALIZABLE, RequestOutcome.UNKNOWN, message);
    }

    /**
     * Creates an exception with the given detail message and cause. The cause is available only in the process where
     * the failure occurred.
     */
    public UnserializableMessage(String message, Throwable cause) {
        super(FailureReason.UNSERIALIZABLE, RequestOutcome.UNKNOWN, message, cause);
    }

    UnserializableMessage(FailureReason reason, RequestOutcome outcome, String message) {
        super(reason, outcome, message);
    }
}
