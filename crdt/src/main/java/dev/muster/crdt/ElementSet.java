package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import java.util.function.Consumer;

/**
 * An immutable view of a replicated set in one shard. The implementations differ in how they resolve a concurrent
 * addition and removal of an element.
 */
sealed interface ElementSet permits AWSet, RWSet, GSet {
    /** Returns the live writes of the set's key. */
    DotStore writes();

    /** Returns the delta with which {@code replica} adds the element. */
    Delta added(long replica, byte[] element);

    /**
     * Returns the delta with which {@code replica} removes the element, or an empty delta if the removal can have no
     * effect.
     */
    Delta removed(long replica, byte[] element);

    /** Returns whether the element is in the set. */
    boolean contains(byte[] element);

    /** Returns the number of elements. */
    int size();

    /** Passes each element to the visitor, ordered by its bytes. */
    void forEach(Consumer<byte[]> visitor);
}
