package dev.muster.sharding.request;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.ProtocolRegistry;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.observation.TraceContext;
import org.jspecify.annotations.Nullable;

/**
 * A request on its way to an entity, inside a process. A stream encodes it.
 *
 * @param request the user's record, when nobody can change it; otherwise {@link EncodedValue}
 * @param key by what the entity knows it, if it is to run once
 * @param trace its {@link TraceContext}
 */
public record RequestDelivery(
        String entityType,
        String entityId,
        Object request,
        ReplyTo replyTo,
        @Nullable DeliveryKey key,
        String trace) {
    /** One that is in no trace. */
    public RequestDelivery(
            String entityType, String entityId, Object request, ReplyTo replyTo, @Nullable DeliveryKey key) {
        this(entityType, entityId, request, replyTo, key, TraceContext.NONE);
    }

    /** One that runs whenever it comes. */
    public RequestDelivery(String entityType, String entityId, Object request, ReplyTo replyTo) {
        this(entityType, entityId, request, replyTo, null);
    }

    /** The same of somebody else. */
    public RequestDelivery withReplyTo(ReplyTo newReplyTo) {
        return new RequestDelivery(entityType, entityId, request, newReplyTo, key, trace);
    }

    /**
     * The request as it travels.
     *
     * @throws UnserializableMessage when it cannot be encoded
     */
    public EncodedValue encodeRequest(ProtocolRegistry protocols) {
        if (request instanceof EncodedValue alreadyEncoded) {
            return alreadyEncoded;
        }
        TypeProtocol protocol = protocols.find(entityType);
        if (protocol == null) {
            throw new UnserializableMessage("this node has no entity type " + entityType);
        }
        return protocol.encodeRequest(request);
    }

    /** Returns whether this is an ask or a tell, as opposed to a stored message or a query about one. */
    public boolean isFromCaller() {
        return key == null || key instanceof IdempotencyKey;
    }

    /** The name of the entity for people. */
    public String label() {
        return entityType + " [" + entityId + "]";
    }
}
