package dev.muster.persistence.reading;

/** Recognizes erased entities in a journal. A generation is the history of an entity id between two erasures. */
public final class JournalGenerations {
    /**
     * When an entity is erased, its sequence number jumps to the next multiple of this value, and later events continue
     * from there. Must equal {@code EntityGenerations.GENERATION_SPACING} in the sharding module.
     */
    public static final long SPAN = 1 << 20;

    private JournalGenerations() {}

    /**
     * Returns whether an entity has stored anything since it was last erased. Entries that a snapshot has replaced
     * count, because that kind of deletion never ends at a multiple of {@link #SPAN}.
     */
    public static boolean hasStoredData(long highestSequenceNr, boolean isLastEntryDeleted) {
        return highestSequenceNr > 0 && !(isLastEntryDeleted && highestSequenceNr % SPAN == 0);
    }
}
