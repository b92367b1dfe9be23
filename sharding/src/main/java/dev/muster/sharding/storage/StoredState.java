package dev.muster.sharding.storage;

import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.DeliveryRecord;

/** A state in the snapshot or the state store, by the name of its entity type, and what else the entity remembers. */
public record StoredState(EncodedValue state, DeliveryRecord deliveryState) implements Envelope {
    /** One of an entity that remembers nothing else. */
    public StoredState(EncodedValue state) {
        this(state, DeliveryRecord.EMPTY);
    }
}
