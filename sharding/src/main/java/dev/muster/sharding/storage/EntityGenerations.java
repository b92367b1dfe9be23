package dev.muster.sharding.storage;

/**
 * The sequence numbers of an entity that was erased. Its next life counts on from the next multiple of {@value #GENERATION_SPACING}. So a snapshot of an earlier life
 * is known, which can still turn up when the erasure was cut short, or a stalled owner saves it later. Events that are deleted because a snapshot has
 * them never end with such a number; where earlier releases deleted them, it is high enough to be next to impossible.
 */
final class EntityGenerations {
    static final long GENERATION_SPACING = 1 << 20;

    private EntityGenerations() {}

    /** The number with which a life ends whose last event has this number. */
    static long generationEnd(long lastSequenceNr) {
        return (lastSequenceNr / GENERATION_SPACING + 1) * GENERATION_SPACING;
    }

    /** Up to which number events may be deleted, of those up to this one, while the entity lives. */
    static long adjustDeletionLimit(long sequenceNr) {
        return sequenceNr % GENERATION_SPACING == 0 ? sequenceNr - 1 : sequenceNr;
    }

    /**
     * Whether a snapshot is of an earlier life.
     *
     * @param snapshotNr the sequence number of the snapshot
     * @param gapEndNr the number before the first event that is there after it; the highest number ever given, if there is none
     */
    static boolean hasGenerationEnded(long snapshotNr, long gapEndNr) {
        return gapEndNr > snapshotNr && gapEndNr % GENERATION_SPACING == 0;
    }
}
