package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import java.util.function.Consumer;

/** A replicated set, as it is in one shard. They differ in who wins when an element is added and removed at the same time. */
public sealed interface ElementSet permits AWSet, RWSet, GSet {
    /** The delta that adds an element at {@code replica}. */
    Delta added(long replica, byte[] element);

    /** The delta that removes an element at {@code replica}; empty if that can have no effect. */
    Delta removed(long replica, byte[] element);

    /** Whether the element is in the set. */
    boolean contains(byte[] element);

    /** Number of elements. */
    int size();

    /** Calls the visitor with each element in the order of their bytes. */
    void forEach(Consumer<byte[]> visitor);
}
