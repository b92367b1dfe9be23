package dev.muster.sharding.transport;

/**
 * How far a stream has come since it was opened: how many batches, messages and bytes. Also the distance between two positions.
 */
public record StreamPosition(long batches, long messages, long bytes) {
    /** Where a stream begins. */
    public static final StreamPosition START = new StreamPosition(0, 0, 0);

    /** Checks the numbers. */
    public StreamPosition {
        if (batches < 0 || messages < 0 || bytes < 0) {
            throw new IllegalArgumentException(
                    "a position must not be negative, was " + batches + ", " + messages + ", " + bytes);
        }
    }

    /** Behind one more batch. */
    public StreamPosition plusBatch(int moreMessages, int moreBytes) {
        return new StreamPosition(batches + 1, messages + moreMessages, bytes + moreBytes);
    }

    /** The distance from {@code earlier}, which must not be beyond this one. */
    public StreamPosition minus(StreamPosition earlier) {
        return new StreamPosition(batches - earlier.batches, messages - earlier.messages, bytes - earlier.bytes);
    }

    /** Whether no number of this one is above that of {@code other}. */
    public boolean isAtMost(StreamPosition other) {
        return batches <= other.batches && messages <= other.messages && bytes <= other.bytes;
    }

    /** Whether any number of this one has reached that of {@code other}. */
    public boolean reachesAnyLimitOf(StreamPosition other) {
        return batches >= other.batches || messages >= other.messages || bytes >= other.bytes;
    }
}
