package dev.muster.crdt.element;

import dev.muster.crdt.Element;
import java.util.function.Predicate;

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

    /** Creates an encoding that need not be canonical, and so can mark what an earlier release may ignore. */
    <T> Element<T> createForRegisters(Class<T> type);

    /** Returns whether two values of a class may be equal although this release encodes them differently. */
    boolean hasOwnEquality(Class<?> type);

    /**
     * Creates a test of whether a set may have an element that this release would encode differently. It receives the
     * element with the greatest bytes.
     */
    Predicate<byte[]> createAliasTest(Class<?> type);
}
