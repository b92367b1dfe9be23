package dev.muster.sharding;

/**
 * Why a request to an entity has failed. Later releases may add constants, so give a switch a default branch.
 *
 * @see EntityException#reason()
 */
public enum FailureReason {
    /** The handler rejected the request. The exception is a {@link RequestRejected}. */
    REJECTED,
    /**
     * The idempotency key belongs to another request or caller. The exception is a {@link RequestRejected} with the
     * outcome {@link RequestOutcome#UNKNOWN}, because the first request with the key may have taken effect.
     */
    KEY_REUSED,
    /**
     * The time of the key's first attempt is more than a minute ahead of the entity's clock. The exception is a
     * {@link RequestRejected}.
     */
    KEY_FROM_THE_FUTURE,
    /** The request may have run, but its reply is no longer stored. The exception is a {@link RequestForgotten}. */
    KEY_EXPIRED,
    /** A queue was full. The exception is an {@link Overloaded}. */
    OVERLOADED,
    /** No node could run the request for now. The exception is a {@link NotOwner}. */
    UNAVAILABLE,
    /**
     * The request was queued too long, and later requests have run before it, so a retry would arrive out of order.
     * The exception is a {@link NotOwner}.
     */
    OVERTAKEN,
    /** The entity's code failed, or the entity could not start. The exception is an {@link EntityFailed}. */
    ENTITY_FAILED,
    /** A value could not be encoded or decoded. The exception is an {@link UnserializableMessage}. */
    UNSERIALIZABLE,
    /** The store did not confirm the write. The exception is a {@link WriteFailed}. */
    WRITE_FAILED,
    /** No reply arrived in time. The exception is an {@link AskTimeout}. */
    TIMEOUT
}
