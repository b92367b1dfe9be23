package dev.muster.membership.store;

import java.io.Serial;
import java.util.NoSuchElementException;

/** Fails a replay that would otherwise silently skip deleted entries, because a snapshot follows them. */
public class DeletedEntriesException extends NoSuchElementException {
    @Serial
    private static final long serialVersionUID = 1L;

    private final long deletedTo;

    /**
     * Creates the exception.
     *
     * @param fromSequenceNr the first entry that the recovery requested
     * @param deletedTo the last deleted entry
     */
    public DeletedEntriesException(String persistenceId, long fromSequenceNr, long deletedTo) {
        super("The recovery of [" + persistenceId + "] requested events from sequence number " + fromSequenceNr
                + ", but those up to " + deletedTo
                + " were deleted because a newer snapshot covers them. Recover it again from its newest snapshot.");
        this.deletedTo = deletedTo;
    }

    /** Returns the sequence number of the last deleted entry. */
    public long deletedTo() {
        return deletedTo;
    }
}
