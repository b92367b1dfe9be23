package dev.muster.crdt;

/**
 * Thrown when too few members responded in time to satisfy a {@link Level}. Nothing is rolled back: the writes remain
 * in effect and reach the other members once they are reachable.
 */
public final class LevelNotReached extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int reached;
    private final int needed;

    /**
     * Creates the exception.
     *
     * @param reached the number of members that responded, including this node
     * @param needed the number of members that the level required
     */
    public LevelNotReached(Level level, int reached, int needed) {
        super(
                level.equals(Level.STORED)
                        ? "The writes were not confirmed as stored: the store is failing or slow, the "
                                + "membership is changing, or too many flushes are waiting"
                        : "Level " + level + " requires " + needed + " members, but only " + reached + " responded");
        this.reached = reached;
        this.needed = needed;
    }

    /** Returns the number of members that responded, including this node. */
    public int reached() {
        return reached;
    }

    /** Returns the number of members that the level required. */
    public int needed() {
        return needed;
    }
}
