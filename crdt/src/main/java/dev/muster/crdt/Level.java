package dev.muster.crdt;

/** How many members must take part before a write counts as safe or a read as fresh; this node is one of them. */
public final class Level {
    /** This node alone. */
    public static final Level LOCAL = new Level("LOCAL", 0, 1);

    /** More than half of the members. What was flushed so is seen by whoever reads so, while the members stay the same. */
    public static final Level MAJORITY = new Level("MAJORITY", 2, 1);

    /** Every member. */
    public static final Level ALL = new Level("ALL", 1, 0);

    /** The store, for a flush of durable keys. Nothing is read by this level. */
    public static final Level STORED = new Level("STORED", 0, 1);

    private final String name;
    private final int divisor;
    private final int offset;

    private Level(String name, int divisor, int offset) {
        this.name = name;
        this.divisor = divisor;
        this.offset = offset;
    }

    /**
     * So many members, whatever the size of the cluster.
     *
     * @param members 1 or more
     */
    public static Level atLeast(int members) {
        if (members < 1) {
            throw new IllegalArgumentException("members must be 1 or more, was " + members);
        }
        return new Level("AT_LEAST_" + members, 0, members);
    }

    /** How many it takes in a cluster of this size; may be more than there are. */
    public int needed(int members) {
        return (divisor == 0 ? 0 : members / divisor) + offset;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Level level && name.equals(level.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    @Override
    public String toString() {
        return name;
    }
}
