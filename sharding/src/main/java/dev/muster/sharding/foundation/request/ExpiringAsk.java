package dev.muster.sharding.foundation.request;

/** The reply target of an ask whose caller stops waiting at some point. Thread safe. */
public interface ExpiringAsk extends ReplyTo {
    /** Returns how long the caller was going to wait when the request was sent, or a negative value if unknown. */
    long timeoutMillis();

    /** Returns whether the caller's timeout has passed. The result may be false for a few more milliseconds. */
    boolean hasExpired();
}
