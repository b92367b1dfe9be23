package dev.muster.membership.store;

import org.jspecify.annotations.Nullable;

/**
 * An entry of a {@link Journal}.
 *
 * @param writerId identifies the recovery after which the entry was written
 * @param adapterManifest the manifest of a Pekko event adapter, or an empty string
 */
public record JournalEntry(
        long sequenceNr,
        Object payload,
        long timestampMillis,
        String writerId,
        String adapterManifest,
        @Nullable Object metadata) {
    /** Creates an entry without an adapter's manifest or metadata. */
    public JournalEntry(long sequenceNr, Object payload, long timestampMillis, String writerId) {
        this(sequenceNr, payload, timestampMillis, writerId, "", null);
    }

    public JournalEntry withPayload(Object replacement) {
        return new JournalEntry(sequenceNr, replacement, timestampMillis, writerId, adapterManifest, metadata);
    }
}
