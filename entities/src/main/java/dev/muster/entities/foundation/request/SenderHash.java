package dev.muster.entities.foundation.request;

/**
 * Identifies the entity that has sent a request, wherever it lives. Requests with different hashes need no order among
 * each other. The function is part of the wire format.
 */
public final class SenderHash {
    /** The sender is no entity, or its node does not send the hash. */
    public static final int NO_ENTITY = -1;

    /** The sender may be any entity. */
    public static final int UNKNOWN_ENTITY = -2;

    private SenderHash() {}

    public static int of(EntityName entity) {
        return (entity.type().hashCode() * 31 + entity.id().hashCode()) & Integer.MAX_VALUE;
    }

    public static int of(RequestDelivery delivery) {
        EntityName sender = delivery.sender();
        if (sender != null) {
            return of(sender);
        }
        if (delivery.purpose() instanceof RequestDelivery.CallFromEntity call) {
            return call.senderHash();
        }
        RequestFingerprint fingerprint = delivery.key() instanceof IdempotencyKey key ? key.fingerprint() : null;
        return delivery.senderStay() != RequestDelivery.NO_STAY || (fingerprint != null && fingerprint.isFromEntity())
                ? UNKNOWN_ENTITY
                : NO_ENTITY;
    }
}
