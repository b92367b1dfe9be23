package dev.muster.crdt;

/** What can be deleted as a whole. */
public interface Deletable {
    /**
     * Deletes the value as far as this node has seen it; immediate and local. What others write at the same time stays. Nothing is
     * left on any node in the end, and the key can be used again at once. A value of more than 1024 elements goes in steps, between
     * which other threads write, and may see a part of it.
     */
    void delete();
}
