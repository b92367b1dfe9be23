package dev.muster.persistence;

/**
 * Thrown when a state store rejects a write because its revision is not the stored revision plus one. Either another
 * writer has written in the meantime, or the same write was already stored.
 *
 * <p>No part of the write was stored. The entity that attempted it must stop and recover its state.
 */
public final class RevisionConflictException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String persistenceId;
    private final long revision;
    private final long storedRevision;

    /**
     * Creates the exception for a rejected write.
     *
     * @param persistenceId the persistence id of the write
     * @param revision the revision that the write tried to store
     * @param storedRevision the revision in the store, or 0 if there is none
     */
    public RevisionConflictException(String persistenceId, long revision, long storedRevision) {
        super("The write of revision " + revision + " to [" + persistenceId + "] was rejected: the store has revision "
                + storedRevision + ", and accepts only the next one.");
        this.persistenceId = persistenceId;
        this.revision = revision;
        this.storedRevision = storedRevision;
    }

    /** Returns the persistence id of the rejected write. */
    public String persistenceId() {
        return persistenceId;
    }

    /** Returns the revision that the write tried to store. */
    public long revision() {
        return revision;
    }

    /** Returns the revision in the store, or 0 if there is none. */
    public long storedRevision() {
        return storedRevision;
    }
}
