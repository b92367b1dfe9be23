package dev.muster.persistence.plugin;

import java.util.NoSuchElementException;

/**
 * The refusal of a replay that would leave out events without a word. An entity loads its snapshot before it takes the fence; in between the
 * owner before may save a newer one and delete the events that it contains. The next recovery finds that snapshot. Who recovers knows by the type above
 * this one that events are deleted, and does not need to know this store.
 */
public final class OutdatedSnapshotException extends NoSuchElementException {
    /**
     * Says what is missing.
     *
     * @param fromSequenceNr the first event that recovery asked for
     * @param deletedTo the last one that is deleted
     */
    public OutdatedSnapshotException(String persistenceId, long fromSequenceNr, long deletedTo) {
        super("The recovery of [" + persistenceId + "] requested events from sequence number " + fromSequenceNr
                + ", but those up to " + deletedTo
                + " were deleted because a newer snapshot covers them. Recover it again from its newest snapshot.");
    }
}
