package dev.muster.sharding.foundation.request;

import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import org.jspecify.annotations.Nullable;

/**
 * The reason why an entity rejected a request because of its idempotency key, without running the handler.
 *
 * <p>The reason travels in the value of a {@link ReplyStatus#REJECTED} reply. Earlier releases ignore that value, and a
 * handler cannot set it. The caller finds it among the suppressed exceptions of its {@link RequestRejected}, whose
 * class, message and cause are those of any other rejection.
 */
public enum KeyRefusal {
    /** The key belongs to a request of another class or with other content. */
    REUSED(1),
    /** The time of the key's first attempt is too far ahead of the owner's clock. */
    FROM_THE_FUTURE(2);

    private final byte code;

    KeyRefusal(int code) {
        this.code = (byte) code;
    }

    public EncodedReply toReply(String text) {
        return new EncodedReply(ReplyStatus.REJECTED, text, new Cbor(new byte[] {code}));
    }

    /** Returns the rejection of a request whose key was first used for another request, and null for a true copy. */
    public static @Nullable EncodedReply checkReuse(
            TypeProtocol protocol,
            IdempotencyKey firstKey,
            String firstName,
            RequestDelivery delivery,
            Object request) {
        boolean isSameClass = protocol.isSameRequest(firstName, request.getClass());
        if (isSameClass && !(delivery.key() instanceof IdempotencyKey key && key.hasOtherContentThan(firstKey))) {
            return null;
        }
        return REUSED.toReply(delivery.label() + " has already used the idempotency key [" + firstKey.text()
                + "] for another request: " + firstName + (isSameClass ? " with different content" : ""));
    }

    /** Returns the exception for a reply that {@link #toReply} created, and null for any other reply. */
    static @Nullable RequestRejected toException(EncodedReply answer) {
        if (answer.status() != ReplyStatus.REJECTED || answer.value().size() != 1) {
            return null;
        }
        for (KeyRefusal refusal : values()) {
            if (refusal.code == answer.value().bytes()[0]) {
                RequestRejected rejected = new RequestRejected(answer.text());
                rejected.addSuppressed(new Marker(refusal));
                return rejected;
            }
        }
        return null;
    }

    /** Returns the reason for a failure, or null if the entity did not refuse the key. */
    public static @Nullable KeyRefusal of(Throwable failure) {
        for (Throwable suppressed : failure.getSuppressed()) {
            if (suppressed instanceof Marker marker) {
                return marker.refusal;
            }
        }
        return null;
    }

    private static final class Marker extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final KeyRefusal refusal;

        Marker(KeyRefusal refusal) {
            super("the idempotency key was refused: " + refusal, null, false, false);
            this.refusal = refusal;
        }
    }
}
