package dev.muster.sharding;

/**
 * Indicates that the entity's handler rejected the request with {@link Entity#reject}. The state is unchanged, and
 * {@link #getMessage()} returns the reason that the handler gave.
 *
 * <p>A workflow's {@linkplain Workflow#call call} to an external service fails with this exception to signal that the
 * service rejected it and did nothing.
 */
public final class RequestRejected extends EntityException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message is the reason for the rejection. */
    public RequestRejected(String message) {
        super(message);
    }

    /**
     * Creates an exception with the reason for the rejection and a cause. The cause is available only in the process
     * where the exception was created.
     */
    public RequestRejected(String message, Throwable cause) {
        super(message, cause);
    }
}
