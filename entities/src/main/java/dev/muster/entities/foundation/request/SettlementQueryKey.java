package dev.muster.entities.foundation.request;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;

/**
 * Marks a request as a query to the sender of an outbox message: has it stored the acknowledgment, so that it will
 * never resend the message? The sender confirms this by replying with {@link ReplyStatus#FORGOTTEN}.
 *
 * @param generation the generation in the message's {@link OutboxMessageKey.Origin}
 * @param number the sequence number in the message's {@link OutboxMessageKey}
 * @param wakesCall whether a rate limit sends the query, to end the wait of the stored call with this number, or with 0 of
 *     all. A request could not do that, because it would wait behind a full outbox
 */
public record SettlementQueryKey(long generation, long number, boolean wakesCall) implements DeliveryKey {
    /** The empty payload of such a query. */
    public static final EncodedValue NO_REQUEST = new EncodedValue("", Cbor.EMPTY);

    public SettlementQueryKey(long generation, long number) {
        this(generation, number, false);
    }
}
