package dev.muster.sharding;

/**
 * Determines which entities are passivated first when a node has more entities of a type in memory than its
 * {@linkplain PassivationSettings#capacity() capacity} allows.
 */
public enum EvictionOrder {
    /**
     * Evicts the entities whose last request is oldest (LRU). This is the default, and the right choice unless long
     * scans touch many entities once.
     */
    LEAST_RECENTLY_USED,

    /**
     * Evicts the entities with the fewest recent requests (LFU), which keeps busy entities in memory during a scan that
     * touches many others once. The weight of a request decays with a half-life of a quarter of
     * {@link PassivationSettings#after()}.
     */
    LEAST_FREQUENTLY_USED
}
