package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.observation.EntityTypeObserver;
import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.PendingAsk;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.entities.reference.EntityGateway;
import dev.muster.entities.reference.TellReplyTo;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A simulated node's access to the entities of one type. Not thread safe. */
final class SimulatedGateway implements EntityGateway, EntityGateway.Route {
    private final SimulatedNode node;
    private final EntityTypeContext typeContext;
    private final TellReplyTo tellReplyTo = new TellReplyTo(this);
    private @Nullable SimulatedShard shard;

    SimulatedGateway(SimulatedNode node, EntityTypeContext typeContext) {
        this.node = node;
        this.typeContext = typeContext;
    }

    SimulatedNode node() {
        return node;
    }

    /** Returns this node's shard of the type, and starts it if necessary. */
    SimulatedShard shard() {
        if (shard == null) {
            shard = new SimulatedShard(node, typeContext);
        }
        return shard;
    }

    @Nullable
    SimulatedShard shardIfStarted() {
        return shard;
    }

    @Override
    public Route routeTo(String entityId) {
        return this;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // The first poll of a subscription may be equal.
    public @Nullable Activation send(RequestDelivery delivery, @Nullable Activation cachedActivation) {
        node.cluster().runOnKitThread("sent a request to " + delivery.label(), () -> {
            if (delivery.replyTo() instanceof PendingAsk<?> ask) {
                node.scheduler().scheduleAsHeartbeatIf(ask.isPoll(), () -> node.watchDeadline(ask, delivery.label()));
                if (delivery.key() instanceof WatchKey key && key != WatchKey.KEEP_ACTIVE) {
                    node.openPolls().onSent(ask, new EntityName(delivery.entityType(), delivery.entityId()), key);
                }
            }
            if (node.isRunning()) {
                node.cluster().network().send(this, delivery);
            }
        });
        return null;
    }

    @Override
    public EntityException timeoutException(PendingAsk<?> ask) {
        int owner = node.cluster().nodeIndexOf(new EntityName(typeContext.typeName(), ask.entityId()));
        SimulatedNode running = node.cluster().findRunningNode(owner);
        String progress = running == null
                ? "its node is down"
                : running.findActivation(typeContext.typeName(), ask.entityId())
                        .map(Activation::describeProgress)
                        .orElse("");
        return new AskTimeout(new AskTimeout.Circumstances(
                typeContext.typeName() + " [" + ask.entityId() + "]",
                WireNames.displayName(ask.requestClass()),
                Collections.min(List.of(ask.elapsed(), ask.timeout())),
                Integer.toString(owner),
                SimulatedNode.nameOf(owner),
                progress));
    }

    @Override
    public EntityTypeContext typeContext() {
        return typeContext;
    }

    @Override
    public EntityTypeObserver observer() {
        return Observers.of(node.system()).forEntityType(typeContext.typeName());
    }

    @Override
    public AskRegistry asks() {
        return node.asks();
    }

    @Override
    public Subscriptions subscriptions() {
        return node.subscriptions();
    }

    @Override
    public ShardingStats counters() {
        return ShardingStats.of(node.system());
    }

    @Override
    public TellReplyTo tellReplyTo() {
        return tellReplyTo;
    }

    @Override
    public boolean hasLease() {
        return node.checkLease();
    }
}
