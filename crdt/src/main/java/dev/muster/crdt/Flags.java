package dev.muster.crdt;

/** Provides handles on replicated flags by key. Thread safe. */
public interface Flags {
    /**
     * Returns a handle on the enable-wins flag with this key: if it is enabled and disabled concurrently, it ends up
     * enabled. A new flag is disabled.
     *
     * @param key 1 byte to 1 KiB in UTF-8, including the keys of any enclosing maps
     * @throws IllegalArgumentException if the key is empty, too large, or contains U+0000
     * @throws WrongType if, in this node's copy, the key holds data of another type and none of this type
     */
    FlagHandle get(String key);

    /**
     * Returns a handle on the disable-wins flag with this key: if it is enabled and disabled concurrently, it ends up
     * disabled. The key rules and exceptions are those of {@link #get}.
     */
    FlagHandle disableWins(String key);
}
