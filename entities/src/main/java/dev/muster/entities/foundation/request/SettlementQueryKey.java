package dev.muster.entities.foundation.request;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;

/**
 * Marks a request as a query to the sender of an outbox message: has it stored the acknowledgment, so that it will
 * never resend the message? The sender confirms this by replying with {@link ReplyStatus#FORGOTTEN}.
 *
 * @param generation the generation in the message's {@link OutboxMessageKey.Origin}
 * @param number the sequence number in the message's {@link OutboxMessageKey}
 */
public record SettlementQueryKey(long generation, long number) implements DeliveryKey {
    /** The empty payload of such a query. */
    public static final EncodedValue NO_REQUEST = new EncodedValue("", Cbor.EMPTY);
}
