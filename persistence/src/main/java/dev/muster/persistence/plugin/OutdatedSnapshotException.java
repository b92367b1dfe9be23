package dev.muster.persistence.plugin;

import java.util.NoSuchElementException;

/**
 * Fails a replay that would otherwise silently skip deleted events. An entity loads its snapshot before it acquires the
 * fence. In between, the previous owner may save a newer snapshot and delete the events that it covers. The next
 * recovery finds that snapshot.
 *
 * <p>Callers recognize this case by the superclass, {@link NoSuchElementException}, so they need no dependency on this
 * module.
 */
public final class OutdatedSnapshotException extends NoSuchElementException {
    /**
     * Creates the exception.
     *
     * @param fromSequenceNr the first event that the recovery requested
     * @param deletedTo the last deleted event
     */
    public OutdatedSnapshotException(String persistenceId, long fromSequenceNr, long deletedTo) {
        super("The recovery of [" + persistenceId + "] requested events from sequence number " + fromSequenceNr
                + ", but those up to " + deletedTo
                + " were deleted because a newer snapshot covers them. Recover it again from its newest snapshot.");
    }
}
