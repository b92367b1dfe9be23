package dev.muster.entities.entity;

/**
 * The usage statistics of an active entity, as sampled by {@link PassivationPolicy}. Other threads update these values
 * without synchronization; a slightly stale value or a lost increment is harmless.
 */
public interface Evictable {
    /**
     * Returns when the entity last received a request, had a running timer, or was activated. Races may move it back
     * slightly.
     */
    long lastUsedNanos();

    /** Returns the number of requests since activation. The count may overflow. */
    int uses();

    /**
     * Returns whether the entity may be passivated now: it is fully active and has no pending work that would be lost.
     */
    boolean isEvictable();

    /** Returns whether an eviction would lose nothing, because the entity can be restored from the store. */
    default boolean isRestorable() {
        return false;
    }

    /** Returns the estimated size of the entity. */
    default long bytes() {
        return 0;
    }

    /** Has the entity estimate its size again if that may have changed. */
    default void remeasure() {}
}
