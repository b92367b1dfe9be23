package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.lifecycle.Input;
import dev.muster.sharding.foundation.request.OutboxMessageKey;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.SettlementQueryKey;
import dev.muster.sharding.foundation.request.WatchKey;

/** Assigns each message of a mailbox to its class of {@link Input}. */
final class Inputs {
    private Inputs() {}

    /** Like {@link #classOf}, and also recognizes reads. That costs more, and matters only before the entity is active. */
    static Input exactClassOf(Object message, LocalEntities entities) {
        Input input = classOf(message);
        return input == Input.Request.CALL && message instanceof RequestDelivery delivery && isRead(delivery, entities)
                ? Input.Request.READ
                : input;
    }

    private static boolean isRead(RequestDelivery delivery, LocalEntities entities) {
        return delivery.key() instanceof OutboxMessageKey
                || (delivery.key() == null && (delivery.isQuery() || entities.isQuery(delivery.request())));
    }

    /** Returns whether a request that does not revive a dormant entity runs a handler. */
    static boolean runsQueryHandler(RequestDelivery read) {
        return read.key() == null || (read.key() instanceof WatchKey && !WatchKey.NO_QUERY.equals(read.request()));
    }

    static Input classOf(Object message) {
        if (message instanceof RequestDelivery delivery) {
            if (delivery.key() instanceof WatchKey) {
                return Input.Poll.POLL;
            }
            return delivery.key() instanceof SettlementQueryKey ? Input.Request.SETTLEMENT_QUERY : Input.Request.CALL;
        } else if (message instanceof Input input) {
            return input;
        }
        return message instanceof FeatureInput input ? input.kind() : Input.OwnWork.CONTINUATION;
    }
}
