package dev.muster.persistence.reading;

import java.util.List;

/** Recognizes erased entities in a journal. A generation is the history of an entity id between two erasures. */
public final class JournalGenerations {
    /**
     * When an entity is erased, its sequence number jumps to the next multiple of this value, and later events continue
     * from there. Must equal {@code EntityGenerations.GENERATION_SPACING} in the sharding module.
     */
    public static final long SPAN = 1 << 20;

    private JournalGenerations() {}

    /** Returns whether a generation can end at a sequence number. */
    public static boolean isGenerationEnd(long sequenceNr) {
        return sequenceNr > 0 && sequenceNr % SPAN == 0;
    }

    /**
     * Returns the two ids under which an entity's snapshots are stored. Must agree with {@code SnapshotSlot} in the
     * sharding module.
     */
    public static List<String> snapshotIdsOf(String persistenceId) {
        int typeEnd = persistenceId.indexOf('|');
        return typeEnd < 0
                ? List.of(persistenceId)
                : List.of(persistenceId, persistenceId.substring(0, typeEnd) + "#2" + persistenceId.substring(typeEnd));
    }

    /** Returns the persistence id of the journal that a snapshot belongs to. */
    public static String journalOfSnapshot(String snapshotId) {
        int typeEnd = snapshotId.indexOf('|');
        return snapshotId.startsWith("#2", typeEnd - 2)
                ? snapshotId.substring(0, typeEnd - 2) + snapshotId.substring(typeEnd)
                : snapshotId;
    }

    /**
     * Returns whether an entity has stored anything since it was last erased. Entries that a snapshot has replaced
     * count, because that kind of deletion never ends at a multiple of {@link #SPAN}.
     */
    public static boolean hasStoredData(long highestSequenceNr, boolean isLastEntryDeleted) {
        return highestSequenceNr > 0 && !(isLastEntryDeleted && highestSequenceNr % SPAN == 0);
    }
}
