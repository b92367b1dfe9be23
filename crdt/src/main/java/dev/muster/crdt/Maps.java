package dev.muster.crdt;

/** Provides handles on replicated maps by key. Thread safe. */
@FunctionalInterface
public interface Maps {
    /**
     * Returns a handle on the map with this key. A new map is empty.
     *
     * @param key 1 byte to 1 KiB in UTF-8, including the keys of any enclosing maps
     * @throws IllegalArgumentException if the key is empty, too large, or contains U+0000
     * @throws WrongType if, in this node's copy, the key holds data of another type and none of this type
     */
    MapHandle get(String key);
}
