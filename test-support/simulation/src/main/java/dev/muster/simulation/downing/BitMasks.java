package dev.muster.simulation.downing;

import java.util.function.IntConsumer;

/** Small sets of numbers from 0 to 63, as the bits of a long. */
public final class BitMasks {
    /** The most numbers that fit. */
    static final int CAPACITY = Long.SIZE;

    private BitMasks() {}

    public static long of(int number) {
        return 1L << number;
    }

    public static boolean contains(long set, int number) {
        return (set >>> number & 1) != 0;
    }

    /** Calls {@code action} with each, the least first. */
    public static void forEach(long set, IntConsumer action) {
        for (long remaining = set; remaining != 0; remaining &= remaining - 1) {
            action.accept(Long.numberOfTrailingZeros(remaining));
        }
    }
}
