package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The read and delete operations that all replicated sets share. Thread safe.
 *
 * @param <T> the type of the elements; two elements are equal if their encoded bytes are equal, or if a class
 *     that was passed to {@link Element#of} has its own equality. Then {@link #contains} and {@link #size} take linear time
 */
public interface Elements<T> extends Replicated<Set<T>>, Deletable {
    /**
     * Returns whether this node's copy of the set contains the element. Wait-free, and logarithmic in the size of the
     * set.
     */
    boolean contains(T element);

    /** Returns the number of elements in this node's copy of the set. Wait-free. */
    int size();

    /**
     * Returns an unmodifiable snapshot of this node's copy of the set, ordered by the elements' encoded bytes.
     * Wait-free, and linear in the size of the set.
     *
     * @throws IllegalStateException if the {@link Element} cannot decode an element that another node added
     */
    Set<T> values();

    /**
     * Calls the listener with the current elements and again after each change. Changes made during a call are
     * coalesced into one further call. Calls are serial and run on Pekko's blocking dispatcher, so the listener may
     * block. If it throws, the exception is logged and the subscription continues.
     */
    Subscription subscribe(Consumer<Set<T>> listener);
}
