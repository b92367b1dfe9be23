package dev.muster.crdt.element;

import dev.muster.crdt.Element;

/**
 * The service provider interface behind {@link Element#of}. The runtime module implements it, because this module does
 * not depend on the entity codec.
 */
public interface ElementFactory {
    /**
     * Creates a canonical encoding for a class.
     *
     * @throws IllegalArgumentException if the class cannot be encoded
     */
    <T> Element<T> create(Class<T> type);

    /** Returns false if two values of a class may be equal although their encodings differ. */
    boolean encodesEqualValuesAlike(Class<?> type);
}
