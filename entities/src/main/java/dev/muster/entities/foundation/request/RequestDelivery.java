package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.wire.Extensions;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request addressed to an entity, with its reply target. This is the in-process form; an outbound stream encodes it
 * for other nodes.
 *
 * @param request the user's record if it is immutable, and otherwise its {@link EncodedValue} form
 * @param key the key by which the entity deduplicates the request, or null
 * @param trace the request's {@link TraceContext}
 * @param payloadBytes the estimated memory of the request itself
 * @param context the sender's context
 * @param purpose what the sender has declared about a request without a key
 * @param sender the entity that has sent the request, if any; it is not sent to other nodes
 * @param senderStay identifies the time that this entity's shard has spent on the sending node, so that a later owner
 *     can find out whether the entity has left since; {@link #NO_STAY} if the sender is no entity
 * @param skipped the extensions that a newer release has sent, which stay with a tell that is handed back
 */
public record RequestDelivery(
        String entityType,
        String entityId,
        Object request,
        ReplyTo replyTo,
        @Nullable DeliveryKey key,
        String trace,
        int payloadBytes,
        RequestContext context,
        Purpose purpose,
        @Nullable EntityName sender,
        int senderStay,
        Extensions skipped) {
    public static final int NO_STAY = 0;

    /** The stay in a request that a former owner forwards. It has ended, whichever node the request comes from. */
    public static final int ENDED_STAY = Integer.MAX_VALUE;
    /** Why a request is sent. */
    public sealed interface Purpose {
        Purpose CALL = Ask.CALL;

        /** A read, which does not revive an erased entity. */
        Purpose QUERY = Ask.QUERY;

        /** Muster's own supervision of a workflow, such as an operator's repair, which the entity's check does not see. */
        Purpose SUPERVISION = Ask.SUPERVISION;
    }

    private enum Ask implements Purpose {
        CALL,
        QUERY,
        SUPERVISION
    }

    /**
     * The purpose of a tell with the outcome of a pipe that an earlier instance of the entity has started.
     *
     * @param epoch the entity's pipe epoch when that instance stopped
     * @param otherEpoch what the store has instead, if that instance was wrong about the outcome of its last write
     */
    public record PipeResult(long epoch, long otherEpoch) implements Purpose {
        public boolean isValidIn(long storedEpoch) {
            return storedEpoch == epoch || storedEpoch == otherEpoch;
        }
    }

    /** The purpose of an ordinary call that has crossed the network from an entity with this {@link SenderHash}. */
    public record CallFromEntity(int senderHash) implements Purpose {}

    private static final Cbor NO_CONTENT = new Cbor(new byte[0]);

    /** A delivery, its queue node and a record without large components. */
    private static final int TELL_BYTES = 128;

    /** An ask also has a future, and usually a callback. */
    private static final int ASK_BYTES = 320;

    /** The wrappers of an encoded request, and the names that are decoded with it from another node's frame. */
    private static final int ENCODED_BYTES = 192;

    /** Creates a delivery of an ordinary call without a context. */
    public RequestDelivery(
            String entityType,
            String entityId,
            Object request,
            ReplyTo replyTo,
            @Nullable DeliveryKey key,
            String trace,
            int payloadBytes) {
        this(
                entityType,
                entityId,
                request,
                replyTo,
                key,
                trace,
                payloadBytes,
                RequestContext.empty(),
                Purpose.CALL,
                null,
                NO_STAY,
                Extensions.NONE);
    }

    /** Creates a delivery for a request that is encoded or has no large components. */
    public RequestDelivery(
            String entityType,
            String entityId,
            Object request,
            ReplyTo replyTo,
            @Nullable DeliveryKey key,
            String trace) {
        this(
                entityType,
                entityId,
                request,
                replyTo,
                key,
                trace,
                request instanceof EncodedValue encoded
                        ? ENCODED_BYTES + entityId.length() + encoded.cbor().size()
                        : 0);
    }

    /** Creates a delivery without a trace context. */
    public RequestDelivery(
            String entityType, String entityId, Object request, ReplyTo replyTo, @Nullable DeliveryKey key) {
        this(entityType, entityId, request, replyTo, key, TraceContext.NONE);
    }

    /** Creates a delivery without a deduplication key or a trace context. */
    public RequestDelivery(String entityType, String entityId, Object request, ReplyTo replyTo) {
        this(entityType, entityId, request, replyTo, null);
    }

    public RequestDelivery withReplyTo(ReplyTo newReplyTo) {
        return new RequestDelivery(
                entityType,
                entityId,
                request,
                newReplyTo,
                key,
                trace,
                payloadBytes,
                context,
                purpose,
                sender,
                senderStay,
                skipped);
    }

    RequestDelivery withKey(DeliveryKey newKey) {
        return new RequestDelivery(
                entityType,
                entityId,
                request,
                replyTo,
                newKey,
                trace,
                payloadBytes,
                context,
                purpose,
                sender,
                senderStay,
                skipped);
    }

    /** Returns the purpose that another node gets, which takes the place of the {@link #sender}. */
    public Purpose purposeForOtherNode() {
        return sender == null || key != null || purpose != Purpose.CALL
                ? purpose
                : new CallFromEntity(SenderHash.of(sender));
    }

    public RequestDelivery withPurpose(Purpose newPurpose) {
        return newPurpose == purpose
                ? this
                : new RequestDelivery(
                        entityType,
                        entityId,
                        request,
                        replyTo,
                        key,
                        trace,
                        payloadBytes,
                        context,
                        newPurpose,
                        sender,
                        senderStay,
                        skipped);
    }

    public RequestDelivery withSender(@Nullable EntityName newSender) {
        return withSender(newSender, senderStay);
    }

    public RequestDelivery withSender(@Nullable EntityName newSender, int stay) {
        return Objects.equals(newSender, sender) && stay == senderStay
                ? this
                : new RequestDelivery(
                        entityType,
                        entityId,
                        request,
                        replyTo,
                        key,
                        trace,
                        payloadBytes,
                        context,
                        purpose,
                        newSender,
                        stay,
                        skipped);
    }

    public RequestDelivery withSkipped(Extensions extensions) {
        return extensions.equals(skipped)
                ? this
                : new RequestDelivery(
                        entityType,
                        entityId,
                        request,
                        replyTo,
                        key,
                        trace,
                        payloadBytes,
                        context,
                        purpose,
                        sender,
                        senderStay,
                        extensions);
    }

    public boolean isTell() {
        return replyTo.isOneWay();
    }

    public boolean isPipeResult() {
        return purpose instanceof PipeResult;
    }

    public @Nullable PipeResult pipeResult() {
        return purpose instanceof PipeResult result ? result : null;
    }

    public boolean isQuery() {
        return purpose == Ask.QUERY;
    }

    public RequestDelivery withContext(RequestContext newContext) {
        return newContext.isEmpty() && context.isEmpty()
                ? this
                : new RequestDelivery(
                        entityType,
                        entityId,
                        request,
                        replyTo,
                        key,
                        trace,
                        payloadBytes,
                        newContext,
                        purpose,
                        sender,
                        senderStay,
                        skipped);
    }

    /** Returns what the memory budget is charged while this request waits. */
    public int estimatedBytes() {
        return payloadBytes
                + trace.length()
                + ContextText.estimateBytes(context)
                + (replyTo.isOneWay() ? TELL_BYTES : ASK_BYTES);
    }

    /**
     * Returns the request in its wire form.
     *
     * @throws UnserializableMessage if the request cannot be encoded
     */
    public EncodedValue encodeRequest(ProtocolRegistry protocols) {
        if (request instanceof EncodedValue alreadyEncoded) {
            return alreadyEncoded;
        }
        TypeProtocol protocol = protocols.find(entityType);
        if (protocol == null) {
            throw new UnserializableMessage("this node has no entity type " + entityType);
        }
        return protocol.encodeSentRequest(request);
    }

    /** Returns whether this is an ask or a tell, as opposed to a stored message or a query about one. */
    public boolean isFromCaller() {
        return key == null || key instanceof IdempotencyKey;
    }

    /** Returns whether this is a tell or an entity's ask, whose sender may stop without ever learning of a failure. */
    public boolean outlivesSender() {
        return replyTo.isOneWay() || sender != null;
    }

    /** Returns the reply target if this is a caller's ask, and null for a tell or a stored message, which never expire. */
    public @Nullable ExpiringAsk expiringAsk() {
        return !replyTo.isOneWay() && isFromCaller() && replyTo instanceof ExpiringAsk ask ? ask : null;
    }

    /** Returns a delivery that can only be answered. Keeping it does not keep a large request in memory. */
    public RequestDelivery withoutContent() {
        return request instanceof EncodedValue encoded
                ? new RequestDelivery(
                                entityType, entityId, new EncodedValue(encoded.name(), NO_CONTENT), replyTo, key, trace)
                        .withContext(context)
                : this;
    }

    /** Returns the entity's type and id for use in log and error messages. */
    public String label() {
        return entityType + " [" + entityId + "]";
    }

    /** Records that the request waits on its sender's node, so that it has had no effect if it expires there. */
    public void markWaiting() {
        if (replyTo instanceof PendingAsk<?> ask) {
            ask.markWaiting();
        }
    }

    /** Ends that wait before the request is passed on. Returns false if it has expired, and must be discarded. */
    public boolean tryEndWaiting() {
        return !(replyTo instanceof PendingAsk<?> ask) || ask.tryEndWaiting();
    }
}
