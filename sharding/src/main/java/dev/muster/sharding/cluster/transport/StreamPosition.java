package dev.muster.sharding.cluster.transport;

/**
 * A position in a stream, measured as the batches, messages and bytes since the stream was opened. It also represents
 * the distance between two positions.
 */
public record StreamPosition(long batches, long messages, long bytes) {
    public static final StreamPosition START = new StreamPosition(0, 0, 0);

    public StreamPosition {
        if (batches < 0 || messages < 0 || bytes < 0) {
            throw new IllegalArgumentException(
                    "a position must not be negative, was " + batches + ", " + messages + ", " + bytes);
        }
    }

    /** Returns the position after one more batch of the given size. */
    public StreamPosition plusBatch(int moreMessages, int moreBytes) {
        return new StreamPosition(batches + 1, messages + moreMessages, bytes + moreBytes);
    }

    /** Returns the distance from {@code earlier}, which must not be beyond this position. */
    public StreamPosition minus(StreamPosition earlier) {
        return new StreamPosition(batches - earlier.batches, messages - earlier.messages, bytes - earlier.bytes);
    }

    /** Returns whether each of the three counts is at most the corresponding count of {@code other}. */
    public boolean isAtMost(StreamPosition other) {
        return batches <= other.batches && messages <= other.messages && bytes <= other.bytes;
    }

    /** Returns whether any of the three counts is at least the corresponding count of {@code other}. */
    public boolean reachesAnyLimitOf(StreamPosition other) {
        return batches >= other.batches || messages >= other.messages || bytes >= other.bytes;
    }
}
