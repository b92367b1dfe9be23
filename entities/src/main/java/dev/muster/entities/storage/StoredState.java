package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryRecordCodec;
import dev.muster.entities.delivery.FirstRecordFormat;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.Arrays;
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
     * @param base the encoded state and delivery state. Patches apply to these bytes, which another release would not
     *     reproduce by encoding the decoded record
     */
    public record Checkpoint(long sequenceNr, boolean isFinal, Cbor base) {}

    /** Creates a stored state that is complete without patches. */
    public StoredState(EncodedValue state, DeliveryRecord deliveryState) {
        this(state, deliveryState, null);
    }

    /** Creates a stored state with an empty delivery state. */
    public StoredState(EncodedValue state) {
        this(state, DeliveryRecord.EMPTY);
    }

    /** Encodes this record. A checkpoint is the frame that its patches apply to, of whatever version, and then its position. */
    public byte[] toFrame() {
        if (checkpoint != null) {
            return FrameWriter.continuing(checkpoint.base().bytes())
                    .writeVarint(checkpoint.sequenceNr())
                    .writeVarint(checkpoint.isFinal() ? 1 : 0)
                    .finish();
        }
        FrameWriter out = new FrameWriter(DeliveryRecordCodec.VERSION);
        DeliveryRecordCodec.write(deliveryState, out);
        WireFields.write(state, out);
        return out.finish();
    }

    /** Reads a checkpoint from the reader of a frame. */
    public static StoredState readCheckpoint(FrameReader in, byte[] frame) {
        StoredState stored = read(in);
        Cbor base = new Cbor(Arrays.copyOf(frame, frame.length - in.remaining()));
        return stored.with(new Checkpoint(in.readVarint(), in.readVarintAtMost(1) == 1, base));
    }

    /** Reads a record without a checkpoint from a frame of any version. */
    public static StoredState read(FrameReader in) {
        if (in.version() == 1) {
            return new StoredState(WireFields.readEncoded(in), FirstRecordFormat.readWhole(in));
        }
        DeliveryRecord deliveryState = DeliveryRecordCodec.read(in);
        return new StoredState(WireFields.readEncoded(in), deliveryState);
    }

    StoredState with(Checkpoint position) {
        return new StoredState(state, deliveryState, position);
    }
}
