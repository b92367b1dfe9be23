package dev.muster.crdt;

/**
 * Provides handles on bounded counters by key. Bounded counters cannot be nested in a map, because they cannot be
 * deleted. Thread safe.
 */
@FunctionalInterface
public interface BoundedCounters {
    /**
     * Returns a handle on the bounded counter with this key. A new counter starts at zero.
     *
     * @param key 1 byte to 1 KiB in UTF-8
     * @throws IllegalArgumentException if the key is empty, too large, or contains U+0000
     * @throws WrongType if, in this node's copy, the key holds data of another type and none of this type
     */
    BoundedCounterHandle get(String key);
}
