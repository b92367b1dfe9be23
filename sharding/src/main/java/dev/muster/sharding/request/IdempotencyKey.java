package dev.muster.sharding.request;

import dev.muster.membership.wire.Unicode;

/**
 * The caller's key for a request that must be executed at most once, however often it is sent.
 *
 * @param text the key, of 1 to 200 characters
 * @param firstTriedMillis the time of the first attempt, by the caller's clock
 */
public record IdempotencyKey(String text, long firstTriedMillis) implements DeliveryKey {
    public static final int MAX_LENGTH = 200;

    public IdempotencyKey {
        if (text.isEmpty() || text.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("the key of a request must have 1 to " + MAX_LENGTH
                    + " characters, was [" + Unicode.abbreviate(text, MAX_LENGTH) + "]");
        }
        Unicode.requireWellFormed("the key of a request", text);
    }
}
