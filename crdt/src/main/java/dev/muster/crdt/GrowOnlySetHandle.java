package dev.muster.crdt;

/**
 * A handle on a replicated set that does not support removing elements. Writes take effect locally at once and are
 * replicated in the background. Thread safe.
 *
 * @param <T> the type of the elements; two elements are equal if their encoded bytes are equal
 */
public interface GrowOnlySetHandle<T> extends Elements<T> {
    /**
     * Adds an element. Adding an element that is already present does not grow the set.
     *
     * @throws TooLarge if the encoded element exceeds 64 KiB, in which case the set is unchanged
     */
    void add(T element);
}
