package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.RequestDelivery;

/** Identifies an entity among those of all types. */
public record EntityKey(String type, String id) {
    static EntityKey of(RequestDelivery delivery) {
        return new EntityKey(delivery.entityType(), delivery.entityId());
    }

    /** Returns the key under which {@link Pauses} lists this entity as stalled. No entity type has such a name. */
    EntityKey asStalled() {
        return new EntityKey("|" + type, id);
    }

    /** The same for all entities of its type. No entity has an empty id. */
    EntityKey asStalledType() {
        return new EntityKey("|" + type, "");
    }
}
