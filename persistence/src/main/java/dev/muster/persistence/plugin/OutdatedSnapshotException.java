package dev.muster.persistence.plugin;

import dev.muster.membership.store.DeletedEntriesException;

/**
 * Fails a replay that would otherwise silently skip deleted events. An entity loads its snapshot before it acquires the
 * fence. In between, the previous owner may save a newer snapshot and delete the events that it covers. The next
 * recovery finds that snapshot.
 */
public final class OutdatedSnapshotException extends DeletedEntriesException {
    /**
     * Creates the exception.
     *
     * @param fromSequenceNr the first event that the recovery requested
     * @param deletedTo the last deleted event
     */
    public OutdatedSnapshotException(String persistenceId, long fromSequenceNr, long deletedTo) {
        super(persistenceId, fromSequenceNr, deletedTo);
    }
}
