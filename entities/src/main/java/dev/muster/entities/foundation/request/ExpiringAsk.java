package dev.muster.entities.foundation.request;

/**
 * The reply target of an ask whose caller stops waiting at some point. For an idempotent request, these methods cover
 * all of the caller's attempts, whereas {@link #remainingMillis} covers only this one. Thread safe.
 */
public interface ExpiringAsk extends ReplyTo {

    /** Returns how long the caller was going to wait when the request was sent, or a negative value if unknown. */
    long timeoutMillis();

    /** Returns how much longer the caller will wait, or a negative value if unknown. */
    long callerRemainingMillis();

    /** Returns whether the caller's timeout has passed. The result may be false for a few more milliseconds. */
    boolean hasExpired();

    /** Fails an ask whose turn has come, and returns true, if the node could not keep its reply until it is sent. */
    default boolean refuseIfRepliesFillBudget(RequestDelivery ask) {
        return false;
    }
}
