package dev.muster.persistence.store;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the journal entries that hold an entity's stored replies, messages and reminders. They are not events, so
 * deleting them must not show as a gap in the event log.
 *
 * <p>The sharding module writes these entries, and the two modules do not depend on each other. The serializer id and
 * the manifests are part of the stored format, so they cannot change.
 */
public final class BookkeepingEntries {
    /** The id of the sharding module's envelope serializer. */
    public static final int SERIALIZER_ID = 1_771_001;

    /** The only manifest of that serializer that holds a user's event. */
    public static final String EVENT_MANIFEST = "E";

    /**
     * The serializer manifests that occur in an entity's journal: one for its events, and two for the entries that hold
     * its stored replies, messages and reminders.
     */
    private static final Set<String> ENTITY_MANIFESTS = Set.of(EVENT_MANIFEST, "K", "M");

    /** The manifest of the record that an erased durable entity leaves for a while. */
    private static final String TOMBSTONE_MANIFEST = "X";

    private BookkeepingEntries() {}

    /**
     * Returns whether the events of a persistence id can be read by entity type. Those of Muster's wake-up schedules,
     * patch logs, tombstones and lists of remembered entities never are, so a store need not index them.
     */
    public static boolean isReadByType(String persistenceId) {
        return persistenceId.indexOf('|') > 0
                && !persistenceId.startsWith("$agenda|")
                && !persistenceId.startsWith("$patches|")
                && !persistenceId.startsWith("$tombstone|")
                && !persistenceId.startsWith("$roster|");
    }

    /** Returns whether a durable state with this serializer is absent, or only the tombstone of an erased entity. */
    public static boolean isErasedState(@Nullable Integer serializerId, @Nullable String manifest) {
        return serializerId == null || (serializerId == SERIALIZER_ID && TOMBSTONE_MANIFEST.equals(manifest));
    }

    public static boolean isBookkeeping(SerializedValue payload) {
        return isBookkeeping(payload.serializerId(), payload.manifest());
    }

    public static boolean isBookkeeping(@Nullable Integer serializerId, @Nullable String manifest) {
        return serializerId != null && serializerId == SERIALIZER_ID && !EVENT_MANIFEST.equals(manifest);
    }

    /**
     * Returns whether a Muster entity wrote this journal entry. If so, a missing sequence number before it means data
     * loss, because an entity makes one write at a time and stops if it fails. Other persistent actors may continue
     * after a rejected event, which leaves its number unused.
     */
    public static boolean isWrittenByEntity(@Nullable Integer serializerId, @Nullable String manifest) {
        return serializerId != null
                && serializerId == SERIALIZER_ID
                && manifest != null
                && ENTITY_MANIFESTS.contains(manifest);
    }
}
