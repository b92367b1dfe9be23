package dev.muster.persistence;

/**
 * Thrown when a journal or state store rejects a write because the writer no longer owns the persistence id. Either the
 * entity has been recovered elsewhere, or the store was replaced by an older copy. Reading a durable state directly
 * through Pekko's state store also counts as a recovery.
 *
 * <p>No part of the write was stored. The entity that attempted it must stop, and the new owner continues.
 */
public final class FencedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String persistenceId;
    private final long heldEpoch;
    private final long storedEpoch;

    /**
     * Creates the exception for a rejected write.
     *
     * @param persistenceId the persistence id of the write
     * @param heldEpoch the writer's epoch, or 0 if it never recovered the id
     * @param storedEpoch the epoch in the store, which belongs to the most recent recovery
     */
    public FencedException(String persistenceId, long heldEpoch, long storedEpoch) {
        super("The write to [" + persistenceId + "] was rejected: this node holds epoch " + heldEpoch
                + ", but the store has epoch " + storedEpoch
                + ". Another node has recovered the entity, its durable state was read directly from the state "
                + "store, or the store was replaced.");
        this.persistenceId = persistenceId;
        this.heldEpoch = heldEpoch;
        this.storedEpoch = storedEpoch;
    }

    /** Returns the persistence id of the rejected write. */
    public String persistenceId() {
        return persistenceId;
    }

    /** Returns the writer's epoch, or 0 if it never recovered the id. */
    public long heldEpoch() {
        return heldEpoch;
    }

    /** Returns the epoch in the store, which differs from {@link #heldEpoch}. */
    public long storedEpoch() {
        return storedEpoch;
    }
}
