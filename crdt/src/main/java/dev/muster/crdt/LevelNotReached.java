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
                        ? "The writes were not confirmed as stored: the store is failing or slow, the "
                                + "membership is changing, or too many flushes are waiting"
                        : "Level " + level + " requires " + needed + " members, but only " + reached + " responded");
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
