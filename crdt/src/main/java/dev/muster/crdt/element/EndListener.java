package dev.muster.crdt.element;

import org.jspecify.annotations.Nullable;

/**
 * Lets the runtime learn when a subscription to a value or to presence cannot go on. The listener that it subscribes
 * implements this interface too, and may be told more than once.
 */
public interface EndListener {
    /** Called when replication has closed, or with the reason why an element cannot be read. */
    void onEnd(@Nullable Exception failure);
}
