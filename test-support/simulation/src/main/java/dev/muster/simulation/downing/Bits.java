package dev.muster.simulation.downing;

import java.util.function.IntConsumer;

/** Small sets of numbers from 0 to 63, as the bits of a long. */
public final class Bits {
    /** The most numbers that fit. */
    static final int MOST = Long.SIZE;

    private Bits() {}

    public static long of(int number) {
        return 1L << number;
    }

    public static boolean has(long set, int number) {
        return (set >>> number & 1) != 0;
    }

    /** Calls {@code action} with each, the least first. */
    public static void forEach(long set, IntConsumer action) {
        for (long rest = set; rest != 0; rest &= rest - 1) {
            action.accept(Long.numberOfTrailingZeros(rest));
        }
    }
}
