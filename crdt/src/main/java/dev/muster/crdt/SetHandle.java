package dev.muster.crdt;

/**
 * A handle on a replicated set. Writes take effect locally at once and are replicated in the background. Thread safe.
 *
 * <pre>{@code
 * SetHandle<String> tags = crdts.sets().get("tags", Element.strings());
 * tags.add("java");
 * }</pre>
 *
 * @param <T> the type of the elements; two elements are equal if their encoded bytes are equal
 */
public interface SetHandle<T> extends Elements<T> {
    /**
     * Adds an element.
     *
     * @throws TooLarge if the encoded element exceeds 64 KiB, in which case the set is unchanged
     */
    void add(T element);

    /**
     * Removes an element; {@link Sets} describes the outcome of a concurrent addition. With {@link Element#of},
     * removing a value whose bytes are not in the set takes linear time: it looks for elements that another release
     * wrote and that decode to an equal value, and removes those.
     */
    void remove(T element);
}
