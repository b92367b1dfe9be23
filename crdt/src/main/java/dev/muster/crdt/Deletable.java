package dev.muster.crdt;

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
}
