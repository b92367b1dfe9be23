package dev.muster.crdt.causal;

/**
 * The unique identity of a write within a shard.
 *
 * @param replica the uid of the node incarnation that made the write
 * @param sequence the position of the write among that replica's writes to the shard, starting at 1
 */
public record Dot(long replica, long sequence) implements Comparable<Dot> {
    /**
     * Validates the sequence number.
     *
     * @throws IllegalArgumentException if it is not positive
     */
    public Dot {
        if (sequence < 1) {
            throw new IllegalArgumentException("sequence must be positive, was " + sequence);
        }
    }

    @Override
    public int compareTo(Dot other) {
        int byReplica = Long.compare(replica, other.replica);
        return byReplica != 0 ? byReplica : Long.compare(sequence, other.sequence);
    }
}
