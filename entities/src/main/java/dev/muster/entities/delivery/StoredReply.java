package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.IdempotencyKey;

/**
 * The stored reply to a request with an idempotency key. A repeated request gets this reply instead of running again.
 *
 * @param requestName the wire name of the request
 * @param repliedAtMillis the time of the reply, in epoch milliseconds
 */
public record StoredReply(IdempotencyKey key, String requestName, long repliedAtMillis, EncodedReply answer) {
    /** Returns the time of the first attempt, as every retry of the key states it. */
    public long firstTriedMillis() {
        return key.effectiveFirstTriedMillis();
    }

    public int estimatedBytes() {
        return 100
                + 2 * key.text().length()
                + (key.fingerprint() == null ? 0 : 160)
                + answer.text().length()
                + answer.value().size();
    }
}
