package dev.muster.sharding.request;

import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.EncodedValue;

/**
 * Asks an entity whether it has stored that one of its messages was answered, so that it will never send it again. It says yes by {@link
 * ReplyStatus#FORGOTTEN}.
 *
 * @param generation that of {@link OutboxMessageKey.Origin}
 * @param number that of {@link OutboxMessageKey}
 */
public record SettlementQueryKey(long generation, long number) implements DeliveryKey {
    /** What is delivered with it: nothing. */
    public static final EncodedValue NO_REQUEST = new EncodedValue("", Cbor.EMPTY);
}
