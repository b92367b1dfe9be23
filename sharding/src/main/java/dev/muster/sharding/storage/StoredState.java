package dev.muster.sharding.storage;

import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.DeliveryRecord;

/**
 * An entity's encoded state together with its delivery state, as stored in a snapshot or in the durable state store.
 * The state is encoded under the name of the entity type.
 */
public record StoredState(EncodedValue state, DeliveryRecord deliveryState) implements Envelope {
    /** Creates a stored state with an empty delivery state. */
    public StoredState(EncodedValue state) {
        this(state, DeliveryRecord.EMPTY);
    }
}
