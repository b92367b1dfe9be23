package dev.muster.crdt;

/** Provides handles on replicated counters by key. Thread safe. */
public interface Counters {
    /**
     * Returns a handle on the counter with this key. A new counter starts at zero.
     *
     * @param key 1 byte to 1 KiB in UTF-8, including the keys of any enclosing maps
     * @throws IllegalArgumentException if the key is empty, too large, or contains U+0000
     * @throws WrongType if, in this node's copy, the key holds data of another type and none of this type
     */
    CounterHandle get(String key);

    /**
     * Returns a handle on the grow-only counter with this key. The key rules and exceptions are those of {@link #get}.
     */
    GrowOnlyCounterHandle growOnly(String key);
}
