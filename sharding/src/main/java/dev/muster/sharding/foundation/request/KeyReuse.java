package dev.muster.sharding.foundation.request;

import dev.muster.sharding.foundation.codec.TypeProtocol;
import org.jspecify.annotations.Nullable;

/** Distinguishes a copy of a request from another request with the same idempotency key. */
public final class KeyReuse {
    private KeyReuse() {}

    /** Returns the rejection of a request whose key was first used for another request, and null for a true copy. */
    public static @Nullable EncodedReply check(
            TypeProtocol protocol,
            IdempotencyKey firstKey,
            String firstName,
            RequestDelivery delivery,
            Object request) {
        boolean isSameClass = protocol.isSameRequest(firstName, request.getClass());
        if (isSameClass && !(delivery.key() instanceof IdempotencyKey key && key.hasOtherContentThan(firstKey))) {
            return null;
        }
        return FailureCodec.keyReused(delivery.label() + " has already used the idempotency key [" + firstKey.text()
                + "] for another request: " + firstName + (isSameClass ? " with different content" : ""));
    }
}
