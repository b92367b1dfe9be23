package dev.muster.sharding.request;

import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;

/**
 * Asks an entity whether it has stored that one of its messages was answered, so that it will never send it again. It says yes by {@link
 * Verdict#FORGOTTEN}.
 *
 * @param life that of {@link SendKey.Origin}
 * @param number that of {@link SendKey}
 */
public record SettledKey(long life, long number) implements DeliveryKey {
    /** What is delivered with it: nothing. */
    public static final Encoded NO_REQUEST = new Encoded("", Cbor.NONE);
}
