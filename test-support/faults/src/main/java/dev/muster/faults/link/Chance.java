package dev.muster.faults.link;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Random number and hash functions whose results are the same on every Java version, so that a seed always replays.
 *
 * <p>Each message draws 64 random bits and derives all of its random decisions from them. A fault that needs one more
 * decision therefore does not change what happens to later messages.
 */
public final class Chance {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    /** The increment between successive states of a SplitMix64 sequence, derived from the golden ratio. */
    public static final long STEP = 0x9E3779B97F4A7C15L;

    private static final long PRIME = 0x100000001B3L;

    private Chance() {}

    /**
     * Scrambles {@code bits} with the SplitMix64 finalizer (Steele, Lea and Flood: Fast Splittable Pseudorandom Number
     * Generators, 2014).
     */
    public static long mixed(long bits) {
        long once = (bits ^ (bits >>> 30)) * 0xBF58476D1CE4E5B9L;
        long twice = (once ^ (once >>> 27)) * 0x94D049BB133111EBL;
        return twice ^ (twice >>> 31);
    }

    /** Maps random bits to a uniform value from 0 (inclusive) to 1 (exclusive). */
    public static double unit(long bits) {
        return (bits >>> 11) * 0x1.0p-53;
    }

    /**
     * Maps random bits to a uniform value from 0 (inclusive) to {@code bound} (exclusive). The bound must be less than
     * 2<sup>62</sup>.
     */
    public static long below(long bits, long bound) {
        return Math.multiplyHigh(bits >>> 1, bound << 1);
    }

    /** Combines {@code hash} with another 64-bit word. The result depends on the order in which words are added. */
    public static long hashed(long hash, long word) {
        return Long.rotateLeft((hash ^ word) * PRIME, 29);
    }

    /** Returns an order-sensitive, non-cryptographic hash of the bytes. */
    public static long hashOf(byte[] bytes) {
        long hash = bytes.length;
        int index = 0;
        for (; index + Long.BYTES <= bytes.length; index += Long.BYTES) {
            hash = hashed(hash, (long) LONGS.get(bytes, index));
        }
        for (; index < bytes.length; index++) {
            hash = hashed(hash, bytes[index]);
        }
        return hash;
    }

    /** Returns an order-sensitive, non-cryptographic hash of the characters. */
    public static long hashOf(String text) {
        long hash = text.length();
        for (int index = 0; index < text.length(); index++) {
            hash = hashed(hash, text.charAt(index));
        }
        return mixed(hash);
    }

    /** Throws {@link IllegalArgumentException} unless the value is at least 0 and below 1. */
    public static void requireProbability(String name, double value) {
        if (!(value >= 0 && value < 1)) {
            throw new IllegalArgumentException(name + " must be at least 0 and below 1, was " + value);
        }
    }
}
