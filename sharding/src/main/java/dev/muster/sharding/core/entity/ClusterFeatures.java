package dev.muster.sharding.core.entity;

/** What the cluster's store guarantees. */
public interface ClusterFeatures {

    /**
     * Returns whether the store rejects a former owner's events for this entity type at write time, as opposed to
     * detecting them at recovery.
     */
    default boolean supportsJournalFence(String typeName) {
        return true;
    }
}
