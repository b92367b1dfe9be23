package dev.muster.crdt;

import java.time.Duration;

/** A replicated value that can be deleted as a whole. */
public interface Deletable {
    /**
     * Deletes the value by undoing all writes that this node has observed; concurrent writes on other nodes are kept.
     * The deletion takes effect locally at once, and the key can be reused immediately. It eventually leaves no
     * tombstone on any node.
     *
     * <p>A value with more than 1024 elements is deleted in batches. Other threads can write between the batches and
     * may see a partially deleted value.
     */
    void delete();

    /**
     * Makes this top-level value expire: it is deleted on all nodes and in the store once nobody has written to it for
     * the given time. The call counts as a write, and overrides the time of the key's prefix until the value is deleted
     * or has expired.
     *
     * @param timeToLive 1 second to 3650 days
     * @throws UnsupportedOperationException if the value is in a map
     */
    default void expireAfter(Duration timeToLive) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support expiry");
    }

    /** Keeps this top-level value until it is deleted, whatever {@link #expireAfter} or the key's prefix has set. */
    default void neverExpire() {
        throw new UnsupportedOperationException(getClass().getName() + " does not support expiry");
    }
}
