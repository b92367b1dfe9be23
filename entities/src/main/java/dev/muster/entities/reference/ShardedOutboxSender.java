package dev.muster.entities.reference;

import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.entity.OutboxSender;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.request.DeliveryKey;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.InboxNotice;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Sends the messages in entities' outboxes through this node's shard routers. Thread safe. */
public final class ShardedOutboxSender implements OutboxSender {
    /** After this time the message or its reply is considered lost. */
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);

    private final EntityGateway.Directory directory;

    public ShardedOutboxSender(EntityGateway.Directory directory) {
        this.directory = directory;
    }

    @Override
    public CompletionStage<@Nullable Object> send(OutgoingMessage message, OutboxMessageKey key) {
        if (directory.isRetired(message.to().type())) {
            return CompletableFuture.failedFuture(
                    new RequestRejected(FailureCodec.retiredReason(message.to().type())));
        }
        try {
            EntityGateway gateway = requireGateway(message.to());
            Class<?> requestClass = gateway.protocol().requestClass(message.message());
            return ask(message.to(), message.message(), key, requestClass, message.trace(), message.context());
        } catch (ReleaseMismatchException unknown) {
            return CompletableFuture.failedFuture(new NotOwner(String.valueOf(unknown.getMessage())));
        }
    }

    @Override
    public CompletionStage<Boolean> queryIsSettled(HandledMessage message) {
        return query(
                message.origin().sender(),
                new SettlementQueryKey(message.origin().generation(), message.number()));
    }

    /** Makes a stored call that waits for its rate limit ask again. If this is lost, the call does so a little later. */
    public void wakeCall(EntityName entity, long number) {
        var unused = query(entity, new SettlementQueryKey(0, number, true));
    }

    private CompletionStage<Boolean> query(EntityName sender, SettlementQueryKey key) {
        try {
            return ask(
                            sender,
                            SettlementQueryKey.NO_REQUEST,
                            key,
                            SettlementQueryKey.class,
                            TraceContext.NONE,
                            RequestContext.empty())
                    .handle((reply, failure) -> InboxNotice.of(failure) instanceof InboxNotice.AlreadyHandled);
        } catch (ReleaseMismatchException unknown) {
            return CompletableFuture.completedFuture(false);
        }
    }

    @Override
    public boolean isHosted(String typeName) {
        return directory.isHostedByAnyMember(typeName);
    }

    @Override
    public boolean hasVoidReply(OutgoingMessage message) {
        TypeProtocol protocol = requireGateway(message.to()).protocol();
        return protocol.hasVoidReply(protocol.requestClass(message.message()));
    }

    @Override
    public Cbor encodeReply(OutgoingMessage message, @Nullable Object reply) {
        TypeProtocol protocol = requireGateway(message.to()).protocol();
        return protocol.encodeReply(protocol.requestClass(message.message()), reply);
    }

    @Override
    public @Nullable Object decodeReply(OutgoingMessage message, Cbor reply) {
        if (directory.isRetired(message.to().type())) {
            return null; // Its class is gone, and so is the reply handler.
        }
        TypeProtocol protocol = requireGateway(message.to()).protocol();
        return protocol.decodeReply(protocol.requestClass(message.message()), reply);
    }

    @Override
    public Optional<UnreadComponent> findNewerInReply(OutgoingMessage message, Decoded reply) {
        EntityGateway receiver = requireGateway(message.to());
        return receiver.typeContext()
                .rollout()
                .unreadValues()
                .findInReply(receiver.protocol(), message.to().id(), reply);
    }

    @Override
    public Object decodeMessage(OutgoingMessage message) {
        if (directory.isRetired(message.to().type())) {
            return message.message(); // Its class is gone, so only a workflow can react to the rejection.
        }
        return requireGateway(message.to()).protocol().decodeRequest(message.message());
    }

    private CompletionStage<@Nullable Object> ask(
            EntityName to,
            EncodedValue request,
            DeliveryKey key,
            Class<?> requestClass,
            String trace,
            RequestContext context) {
        EntityGateway gateway = requireGateway(to);
        PendingAsk<@Nullable Object> pending = gateway.asks().newAsk(gateway, to.id(), requestClass, ASK_TIMEOUT);
        if (!pending.isFinished()) {
            RequestDelivery delivery =
                    new RequestDelivery(to.type(), to.id(), request, pending, key, trace).withContext(context);
            pending.setDelivery(delivery);
            gateway.routeTo(to.id()).send(delivery, null);
        }
        return pending;
    }

    private EntityGateway requireGateway(EntityName entity) {
        EntityGateway gateway = directory.gateway(entity.type());
        if (gateway == null) {
            throw new ReleaseMismatchException("this node has no entity type " + entity.type());
        }
        return gateway;
    }
}
