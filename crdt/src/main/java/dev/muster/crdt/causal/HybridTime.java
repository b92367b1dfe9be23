package dev.muster.crdt.causal;

/**
 * A hybrid logical timestamp: 48 bits of milliseconds since the Unix epoch, followed by a 16-bit counter that orders
 * events within a millisecond. The numeric order of the packed value is the order in time (Kulkarni et al., "Logical
 * physical clocks", 2014, section 3).
 *
 * @param packed the milliseconds and the counter in one non-negative number
 */
public record HybridTime(long packed) implements Comparable<HybridTime> {
    /** The timestamp that precedes every write. */
    public static final HybridTime ZERO = new HybridTime(0);

    /**
     * The latest timestamp accepted from the network, about 34 centuries after 1970. The limit guarantees that a later
     * timestamp always exists.
     */
    public static final HybridTime LATEST_ACCEPTED = new HybridTime(Long.MAX_VALUE - (1L << 56));

    private static final int COUNTER_BITS = 16;

    /**
     * Validates the packed value.
     *
     * @throws IllegalArgumentException if it is negative
     */
    public HybridTime {
        if (packed < 0) {
            throw new IllegalArgumentException("packed must not be negative, was " + packed);
        }
    }

    /** Returns the first timestamp of the given millisecond since the Unix epoch. */
    public static HybridTime ofMillis(long millis) {
        return new HybridTime(millis << COUNTER_BITS);
    }

    /** Returns the physical part, in milliseconds since the Unix epoch. */
    public long millis() {
        return packed >>> COUNTER_BITS;
    }

    /** Returns the smallest later timestamp. If the counter overflows, the result is in the next millisecond. */
    public HybridTime next() {
        return new HybridTime(packed + 1);
    }

    @Override
    public int compareTo(HybridTime other) {
        return Long.compare(packed, other.packed);
    }
}
