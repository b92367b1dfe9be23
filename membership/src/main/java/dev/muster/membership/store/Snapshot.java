package dev.muster.membership.store;

import org.jspecify.annotations.Nullable;

/** The state that results from the entries of a journal up to a sequence number. */
public record Snapshot(
        String id,
        long sequenceNr,
        long timestampMillis,
        Object state,
        @Nullable Object metadata) {
    public Snapshot withState(Object replacement) {
        return new Snapshot(id, sequenceNr, timestampMillis, replacement, metadata);
    }
}
