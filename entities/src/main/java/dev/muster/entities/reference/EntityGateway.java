package dev.muster.entities.reference;

import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.observation.EntityTypeObserver;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.foundation.request.AskTarget;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.entityapi.protocol.TypeProtocol;
import org.jspecify.annotations.Nullable;

/**
 * A node's access to the entities of one type, wherever they run. Entity references and outboxes send through it. An
 * {@code EntityRegion} implements it with the cluster, and the test kits with a simulated network. Thread safe.
 */
public interface EntityGateway extends AskTarget {
    /** Sends requests to the entities of one shard. */
    interface Route {
        /**
         * Sends a request, and returns the entity's activation if it is on this node.
         *
         * @param cachedActivation the result of the previous call for the same entity, which saves a lookup
         */
        @Nullable
        Activation send(RequestDelivery delivery, @Nullable Activation cachedActivation);

        /**
         * Checks that a tell of a running handler has room. It may overdraw the node's memory budget, because the
         * handler's own request has been accepted.
         *
         * @throws dev.muster.sharding.Overloaded if it has none
         */
        default void requireRoomFromHandler(RequestDelivery tell, @Nullable Activation cachedActivation) {}

        /** Returns whether {@link #requireRoomFromHandler} would succeed. */
        default boolean hasRoomFromHandler(RequestDelivery tell) {
            return true;
        }

        /** Returns the wait that blocks the receiver of a tell, or null if there is none on this node. */
        default @Nullable ReceiverWait findWaitOfReceiver(RequestDelivery tell) {
            return null;
        }

        /** Like {@link #send}, for a handler that has returned. Its tell is not refused for lack of room anymore. */
        default @Nullable Activation sendFromHandler(RequestDelivery delivery, @Nullable Activation cachedActivation) {
            return send(delivery, cachedActivation);
        }

        /**
         * Notes that an entity sends through this route, so that its requests stay in order if it moves.
         *
         * @return the {@link RequestDelivery#senderStay} for its request
         */
        default int addSender(EntityName sender) {
            return RequestDelivery.NO_STAY;
        }
    }

    /** The gateways of one node. */
    interface Directory {
        /** Returns the gateway to an entity type, or null if this node does not have that type. */
        @Nullable
        EntityGateway gateway(String typeName);

        boolean isHostedByAnyMember(String typeName);

        /** Returns whether the type has been removed for good, so that messages to it are rejected. */
        boolean isRetired(String typeName);
    }

    Route routeTo(String entityId);

    EntityTypeContext typeContext();

    EntityTypeObserver observer();

    AskRegistry asks();

    ShardingStats counters();

    TellReplyTo tellReplyTo();

    Subscriptions subscriptions();

    /** Returns whether the node's lease is valid at this moment. */
    boolean hasLease();

    @Override
    default TypeProtocol protocol() {
        return typeContext().protocol();
    }

    @Override
    default void resend(RequestDelivery delivery) {
        routeTo(delivery.entityId()).sendFromHandler(delivery, null);
    }
}
