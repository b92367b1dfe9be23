package dev.muster.entityapi.codec;

import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The large unmodifiable collections of one entity's state in which a {@link StateMemento} has found nothing mutable, so
 * that the next one need not walk them again. They are identified by reference, and are not kept alive. Not thread safe.
 */
public final class KnownImmutables {
    private static final int MIN_PURGE_SIZE = 8;

    /** By identity hash code. A collision costs only another walk. */
    private @Nullable Map<Integer, WeakReference<Object>> collections;

    private int purgeSize = MIN_PURGE_SIZE;

    boolean contains(Object collection) {
        WeakReference<Object> known = collections == null ? null : collections.get(System.identityHashCode(collection));
        return known != null && known.refersTo(collection);
    }

    void add(Object collection) {
        if (collections == null) {
            collections = new HashMap<>(2);
        } else if (collections.size() >= purgeSize) {
            collections.values().removeIf(known -> known.refersTo(null));
            purgeSize = Math.max(MIN_PURGE_SIZE, 2 * collections.size());
        }
        collections.put(System.identityHashCode(collection), new WeakReference<>(collection));
    }
}
