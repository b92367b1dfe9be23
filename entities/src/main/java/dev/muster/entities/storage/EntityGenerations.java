package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.FrameReader;

/**
 * The rules that encode erasures in sequence numbers. A generation is the life of an entity ID between two erasures. An
 * erasure advances the sequence number to the next multiple of {@value #GENERATION_SPACING}, so a gap that ends at such
 * a multiple marks the end of a generation. This identifies a snapshot of an earlier generation, which can remain if
 * the erasure was interrupted or a stalled former owner saved it late.
 *
 * <p>Deleting events after a snapshot never stops at such a multiple. Earlier releases did not avoid those numbers, but
 * the spacing is large enough to make a collision very unlikely.
 */
public final class EntityGenerations {
    static final long GENERATION_SPACING = 1 << 20;

    private EntityGenerations() {}

    /**
     * Adds the number of the last erasure, unless it is 0, to a snapshot's delivery state. The journal no longer shows it
     * once old events have been deleted.
     */
    static DeliveryRecord addErasureTo(DeliveryRecord deliveryState, long erasedAtNr) {
        if (erasedAtNr == 0) {
            return deliveryState;
        }
        return deliveryState.withExtensions(deliveryState
                .extensions()
                .with(Extension.required(DeliveryRecord.ERASED_AT, out -> out.writeVarint(erasedAtNr))));
    }

    /** Returns the number that {@link #addErasureTo} has added, or 0. */
    static long readErasure(DeliveryRecord deliveryState) {
        FrameReader erasedAt = deliveryState.extensions().find(DeliveryRecord.ERASED_AT);
        return erasedAt == null ? 0 : erasedAt.readVarint();
    }

    /** Returns a sequence number that is at least that of the last erasure before an entry, and at most the entry's. */
    public static long generationStart(long sequenceNr) {
        return sequenceNr - sequenceNr % GENERATION_SPACING;
    }

    /** Returns the sequence number at which a generation ends, given that of its last event. */
    static long generationEnd(long lastSequenceNr) {
        return (lastSequenceNr / GENERATION_SPACING + 1) * GENERATION_SPACING;
    }

    /**
     * Returns the given limit for deleting old events, lowered by one if it would look like the end of a generation.
     */
    static long adjustDeletionLimit(long sequenceNr) {
        return sequenceNr % GENERATION_SPACING == 0 ? sequenceNr - 1 : sequenceNr;
    }

    /**
     * Returns whether the entity was erased after a snapshot was taken.
     *
     * @param snapshotNr the sequence number of the snapshot
     * @param gapEndNr the number just before the first remaining event after the snapshot, or the highest number ever
     *     used if there is no such event
     */
    public static boolean hasGenerationEnded(long snapshotNr, long gapEndNr) {
        return gapEndNr > snapshotNr && gapEndNr % GENERATION_SPACING == 0;
    }
}
