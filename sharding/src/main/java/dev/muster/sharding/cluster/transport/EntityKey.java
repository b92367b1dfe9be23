package dev.muster.sharding.cluster.transport;

import dev.muster.sharding.foundation.request.RequestDelivery;

/** Identifies an entity among those of all types. */
public record EntityKey(String type, String id) {
    static EntityKey of(RequestDelivery delivery) {
        return new EntityKey(delivery.entityType(), delivery.entityId());
    }
}
