package dev.muster.crdt;

/** Provides handles on replicated sets by key. Thread safe. */
public interface Sets {
    /**
     * Returns a handle on the add-wins set with this key, in which an addition wins over a concurrent removal. A new
     * set is empty.
     *
     * @param key 1 byte to 1 KiB in UTF-8, including the keys of any enclosing maps
     * @param element the codec for the elements; all nodes must use the same one for a key
     * @throws IllegalArgumentException if the key is empty, too large, or contains U+0000
     * @throws WrongType if, in this node's copy, the key holds data of another type and none of this type
     */
    <T> SetHandle<T> get(String key, Element<T> element);

    /**
     * Returns a handle on the remove-wins set with this key, in which a removal wins over a concurrent addition.
     * Removed elements keep taking up space, and {@link SetHandle#size} takes linear time. The parameters and
     * exceptions are those of {@link #get}.
     */
    <T> SetHandle<T> removeWins(String key, Element<T> element);

    /**
     * Returns a handle on the grow-only set with this key, which does not support removing elements. The parameters and
     * exceptions are those of {@link #get}.
     */
    <T> GrowOnlySetHandle<T> growOnly(String key, Element<T> element);
}
