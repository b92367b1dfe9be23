package dev.muster.crdt;

import dev.muster.membership.marker.Internal;

/**
 * A consistency level: the number of members, including this node, that must acknowledge a flush or respond to a read.
 */
public final class Level {
    /** Requires only this node. */
    public static final Level LOCAL = new Level("LOCAL", 0, 1);

    /**
     * Requires more than half of the members. As long as the membership does not change, a read at this level sees
     * every write that was flushed at this level.
     */
    public static final Level MAJORITY = new Level("MAJORITY", 2, 1);

    /** Requires every member. */
    public static final Level ALL = new Level("ALL", 1, 0);

    /** Requires the writes to durable keys to be in the store. Valid only for {@link Crdts#flush}, not for reads. */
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
     * Returns a level that requires a fixed number of members, regardless of the cluster size.
     *
     * @param members the number of members, including this node
     * @throws IllegalArgumentException if {@code members} is less than 1
     */
    public static Level atLeast(int members) {
        if (members < 1) {
            throw new IllegalArgumentException("members must be 1 or more, was " + members);
        }
        return new Level("AT_LEAST_" + members, 0, members);
    }

    /**
     * Returns the number of members that this level requires in a cluster of the given size. The result may exceed that
     * size.
     */
    @Internal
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
