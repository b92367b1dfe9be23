package dev.muster.entities.entity;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.delivery.ReplyRetention;
import dev.muster.entities.foundation.request.DeliveryKey;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.storage.RebuildLimiter;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.SizeEstimator;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.MessageLimit;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The configuration and services that all entities of one type share on a node.
 *
 * @param behaviorFactory constructs the user's entity and returns its behavior
 * @param messageLimit the maximum size of a request or a reply
 * @param environment provides the clock and references to other entities
 * @param rollout tracks whether another release also hosts this type
 * @param outboxSender delivers outbox messages
 * @param retention how long stored replies are kept
 * @param rebuildLimiter lets only one entity on the node replay a long event history at a time
 */
public record EntityTypeContext(
        TypeProtocol protocol,
        Supplier<EntityBehavior> behaviorFactory,
        EntitySettings settings,
        MessageLimit messageLimit,
        EntityEnvironment environment,
        RolloutGuard rollout,
        OutboxSender outboxSender,
        ReplyRetention retention,
        RebuildLimiter rebuildLimiter) {
    public String typeName() {
        return protocol.name();
    }

    /** Creates the behavior of a new entity instance, with its initial state. */
    public EntityBehavior createBehavior(String entityId) {
        EntityBehavior behavior = behaviorFactory.get();
        behavior.open(typeName(), entityId, environment);
        if (usesGroupCommit()) {
            behavior.forbidWaiting();
        }
        return behavior;
    }

    public boolean usesGroupCommit() {
        return settings.groupCommit() && protocol.isPersistent() && protocol.process() == null;
    }

    public TypeStorage createStorage() {
        return new TypeStorage(protocol, rollout, settings.snapshots(), rebuildLimiter);
    }

    /**
     * Returns the payload to deliver for a request. An immutable request that is certainly within the size limit is
     * passed as is. Any other is encoded, as it would be for a remote entity.
     *
     * @throws UnserializableMessage if the request is not in this type's protocol or cannot be encoded
     */
    public Object toLocalPayload(Object request) {
        return protocol.isImmutableRequest(request.getClass()) && SizeEstimator.isCertainlySmall(request)
                ? request
                : encodeRequest(request);
    }

    /** Creates the delivery of a result of {@link #toLocalPayload}. */
    public RequestDelivery toDelivery(
            String entityId, Object payload, ReplyTo replyTo, @Nullable DeliveryKey key, String trace) {
        if (payload instanceof EncodedValue) {
            return new RequestDelivery(typeName(), entityId, payload, replyTo, key, trace);
        }
        // Most text takes one byte per character, not three.
        int bytes = Math.max(0, SizeEstimator.bytesIfSmall(payload)) / 2;
        return new RequestDelivery(typeName(), entityId, payload, replyTo, key, trace, bytes);
    }

    /** Encodes a reply, or returns the failure for its caller if that is impossible. */
    public EncodedReply encodeReply(Class<?> requestType, @Nullable Object value) {
        try {
            Cbor encoded = protocol.encodeReply(requestType, value);
            messageLimit.requireFits("the reply to " + WireNames.displayName(requestType), encoded);
            return EncodedReply.success(encoded);
        } catch (UnserializableMessage unserializable) {
            return EncodedReply.failure(ReplyStatus.UNSERIALIZABLE, RequestRejector.describeFailure(unserializable));
        }
    }

    /** Encodes a request and checks it against the size limit. */
    public EncodedValue encodeRequest(Object request) {
        try {
            return requireFits(request, protocol.encodeSentRequest(request));
        } catch (UnserializableMessage failure) {
            throw asUnsent(failure);
        }
    }

    /** Returns an encoding of a request, or throws {@link UnserializableMessage} if it is too large to send. */
    public EncodedValue requireFits(Object request, EncodedValue encoded) {
        try {
            messageLimit.requireFits(WireNames.displayName(request.getClass()), encoded.cbor());
        } catch (UnserializableMessage failure) {
            throw asUnsent(failure);
        }
        return encoded;
    }

    private static EntityException asUnsent(UnserializableMessage failure) {
        EntityException unsent =
                EntityException.of(failure.reason(), RequestOutcome.NOT_APPLIED, String.valueOf(failure.getMessage()));
        unsent.initCause(failure.getCause());
        return unsent;
    }
}
