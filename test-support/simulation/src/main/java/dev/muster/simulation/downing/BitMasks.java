package dev.muster.simulation.downing;

import java.util.function.IntConsumer;

/** Operations on sets of the numbers 0 to 63, stored as the bits of a {@code long}. */
public final class BitMasks {
    /** The maximum size of a set. */
    static final int CAPACITY = Long.SIZE;

    private BitMasks() {}

    public static long of(int number) {
        return 1L << number;
    }

    public static boolean contains(long set, int number) {
        return (set >>> number & 1) != 0;
    }

    /** Calls {@code action} for each number in the set, in ascending order. */
    public static void forEach(long set, IntConsumer action) {
        for (long remaining = set; remaining != 0; remaining &= remaining - 1) {
            action.accept(Long.numberOfTrailingZeros(remaining));
        }
    }
}
