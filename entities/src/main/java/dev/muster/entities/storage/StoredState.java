package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.Envelope;
import org.jspecify.annotations.Nullable;

/**
 * An entity's encoded state together with its delivery state, as stored in a snapshot or in the durable state store.
 * The state is encoded under the name of the entity type.
 *
 * @param checkpoint null unless the entity has a {@link PatchLog}, whose later patches must be applied to this record
 */
public record StoredState(
        EncodedValue state,
        DeliveryRecord deliveryState,
        @Nullable Checkpoint checkpoint) implements Envelope {
    /**
     * The position of a record in its patch log.
     *
     * @param sequenceNr the number of the last patch that the record includes
     * @param isFinal whether no patch follows, so that the log only remains to be erased
     */
    public record Checkpoint(long sequenceNr, boolean isFinal) {}

    /** Creates a stored state that is complete without patches. */
    public StoredState(EncodedValue state, DeliveryRecord deliveryState) {
        this(state, deliveryState, null);
    }

    /** Creates a stored state with an empty delivery state. */
    public StoredState(EncodedValue state) {
        this(state, DeliveryRecord.EMPTY);
    }

    StoredState asCheckpoint(long sequenceNr, boolean isFinal) {
        return new StoredState(state, deliveryState, new Checkpoint(sequenceNr, isFinal));
    }
}
