package dev.muster.entities.keyed;

import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Identifies all copies of one keyed request or stored message among the entities of a type.
 *
 * @param source the text of the idempotency key, or the origin of the message
 * @param number the number of the message; 0 for an idempotency key
 */
public record KeyedRequestId(String entityId, Object source, long number) {
    /** A sender that has not sent a copy for this long has given up. It exceeds the longest backoff of an outbox. */
    public static final Duration MAX_RESEND_INTERVAL = Duration.ofSeconds(90);

    /** Returns null for a request whose copies cannot be recognized. */
    public static @Nullable KeyedRequestId of(RequestDelivery delivery) {
        if (delivery.key() instanceof IdempotencyKey key) {
            return new KeyedRequestId(delivery.entityId(), key.text(), 0);
        }
        return delivery.key() instanceof OutboxMessageKey key
                ? new KeyedRequestId(delivery.entityId(), key.origin(), key.number())
                : null;
    }
}
