package dev.muster.crdt;

/**
 * Too few members took part in time. Nothing is undone: what was written stays written, and reaches the others when they can be
 * reached.
 */
public final class LevelNotReached extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int reached;
    private final int needed;

    /** Says how many took part, this node included, and how many it would have taken. */
    public LevelNotReached(Level level, int reached, int needed) {
        super(
                level.equals(Level.STORED)
                        ? "the writes are not known to be stored yet: the store fails or is slow, members change, or too many flushes wait"
                        : "level " + level + " must be reached by " + needed + " members, was by " + reached);
        this.reached = reached;
        this.needed = needed;
    }

    /** How many members took part, this node included. */
    public int reached() {
        return reached;
    }

    /** How many it would have taken. */
    public int needed() {
        return needed;
    }
}
