package dev.muster.sharding.cluster.placement;

/**
 * The zero-based number of a shard. {@link #of} is part of the wire contract: changing it would remap every entity of a
 * running cluster.
 *
 * @param number at least 0 and less than the cluster's shard count
 */
public record ShardId(int number) implements Comparable<ShardId> {
    public ShardId {
        if (number < 0) {
            throw new IllegalArgumentException("number must not be negative, was " + number);
        }
    }

    /** Returns the shard of an entity: the unsigned {@link XxHash64} of its UTF-8 id, modulo {@code shards}. */
    public static ShardId of(String entityId, int shards) {
        if (shards < 1) {
            throw new IllegalArgumentException("shards must be at least 1, was " + shards);
        }
        return new ShardId((int) Long.remainderUnsigned(XxHash64.hash(entityId), shards));
    }

    /**
     * Parses the output of {@link #toString}.
     *
     * @throws IllegalArgumentException if {@code text} is not a non-negative decimal number
     */
    public static ShardId parse(String text) {
        return new ShardId(Integer.parseInt(text));
    }

    @Override
    public int compareTo(ShardId other) {
        return Integer.compare(number, other.number);
    }

    /** Returns the number in decimal, which is the shard's name in Pekko. */
    @Override
    public String toString() {
        return Integer.toString(number);
    }
}
