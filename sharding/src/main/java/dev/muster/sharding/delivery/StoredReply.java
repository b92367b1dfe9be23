package dev.muster.sharding.delivery;

import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.IdempotencyKey;

/**
 * A request that was answered, and is not to run again.
 *
 * @param requestName the wire name of the request
 * @param repliedAtMillis when it was answered
 */
public record StoredReply(IdempotencyKey key, String requestName, long repliedAtMillis, EncodedReply answer) {
    /** About how many bytes it takes. */
    int estimatedBytes() {
        return 100
                + 2 * key.text().length()
                + answer.text().length()
                + answer.value().size();
    }
}
