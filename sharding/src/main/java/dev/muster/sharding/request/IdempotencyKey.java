package dev.muster.sharding.request;

import dev.muster.membership.wire.Unicode;

/**
 * What a caller calls a request that is to run once, however often it is sent.
 *
 * @param text the caller's name for it, of 1 to 200 characters
 * @param firstTriedMillis when it was sent first, by the caller's clock
 */
public record IdempotencyKey(String text, long firstTriedMillis) implements DeliveryKey {
    /** So many characters a name may have. */
    public static final int MAX_LENGTH = 200;

    public IdempotencyKey {
        if (text.isEmpty() || text.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("the key of a request must have 1 to " + MAX_LENGTH
                    + " characters, was [" + Unicode.abbreviate(text, MAX_LENGTH) + "]");
        }
        Unicode.requireWellFormed("the key of a request", text);
    }
}
