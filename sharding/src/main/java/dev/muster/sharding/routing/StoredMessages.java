package dev.muster.sharding.routing;

import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.entity.Courier;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.PendingAsk;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Sends what entities have stored, by the ways of this node. Thread safe. */
public final class StoredMessages implements Courier {
    /** After this time a message or its answer counts as lost. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final ShardingNode node;

    public StoredMessages(ShardingNode node) {
        this.node = node;
    }

    @Override
    public CompletionStage<@Nullable Object> send(Outgoing message, SendKey key) {
        if (node.isRetired(message.to().type())) {
            return CompletableFuture.failedFuture(
                    new RequestRejected("the entity type " + message.to().type() + " is retired"));
        }
        try {
            Region region = region(message.to());
            Class<?> asked = region.protocol().requestClass(message.message());
            return ask(message.to(), message.message(), key, asked, message.trace());
        } catch (NotYet unknown) {
            return CompletableFuture.failedFuture(new NotOwner(String.valueOf(unknown.getMessage())));
        }
    }

    @Override
    public CompletionStage<Boolean> isSettled(Incoming message) {
        EntityName sender = message.origin().sender();
        SettledKey key = new SettledKey(message.origin().life(), message.number());
        try {
            return ask(sender, SettledKey.NO_REQUEST, key, SettledKey.class, TraceContext.NONE)
                    .handle((reply, failure) -> failure instanceof RequestForgotten);
        } catch (NotYet unknown) {
            return CompletableFuture.completedFuture(false);
        }
    }

    @Override
    public boolean isHosted(String typeName) {
        return node.isHostedByAnyMember(typeName);
    }

    @Override
    public Cbor encodeReply(Outgoing message, @Nullable Object reply) {
        TypeProtocol protocol = region(message.to()).protocol();
        return protocol.reply(protocol.requestClass(message.message()), reply);
    }

    @Override
    public @Nullable Object decodeReply(Outgoing message, Cbor reply) {
        if (node.isRetired(message.to().type())) {
            return null; // Its class is gone, and so is the reply handler.
        }
        TypeProtocol protocol = region(message.to()).protocol();
        return protocol.reply(protocol.requestClass(message.message()), reply);
    }

    @Override
    public Object read(Outgoing message) {
        if (node.isRetired(message.to().type())) {
            return message.message(); // its class is gone, so only a workflow can react to the rejection
        }
        return region(message.to()).protocol().request(message.message());
    }

    private CompletionStage<@Nullable Object> ask(
            EntityName to, Encoded request, DeliveryKey key, Class<?> asked, String trace) {
        Region region = region(to);
        PendingAsk<@Nullable Object> pending = node.asks().open(region, to.id(), asked, PATIENCE);
        if (!pending.isGivenUp()) {
            Delivery delivery = new Delivery(to.type(), to.id(), request, pending, key, trace);
            pending.sends(delivery);
            region.path(to.id()).send(delivery, null);
        }
        return pending;
    }

    private Region region(EntityName entity) {
        Region region = node.region(entity.type());
        if (region == null) {
            throw new NotYet("this node has no entity type " + entity.type());
        }
        return region;
    }
}
