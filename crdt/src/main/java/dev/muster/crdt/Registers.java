package dev.muster.crdt;

/** Provides handles on replicated registers by key. Thread safe. */
public interface Registers {
    /**
     * Returns a handle on the last-writer-wins register with this key. A new register is empty.
     *
     * @param key 1 byte to 1 KiB in UTF-8, including the keys of any enclosing maps
     * @param element the codec for the values; all nodes must use the same one for a key
     * @throws IllegalArgumentException if the key is empty, too large, or contains U+0000
     * @throws WrongType if, in this node's copy, the key holds data of another type and none of this type
     */
    <T> RegisterHandle<T> get(String key, Element<T> element);

    /**
     * Returns a handle on the multi-value register with this key, which keeps all concurrently written values. The
     * parameters and exceptions are those of {@link #get}.
     */
    <T> MultiRegisterHandle<T> multi(String key, Element<T> element);
}
