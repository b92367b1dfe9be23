package dev.muster.sharding.cluster.placement;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Implements XXH64 with seed 0, following the xxHash specification (Collet, version 0.1.1, "XXH64 algorithm
 * description"). It is part of the wire contract: all nodes must compute the same shard for an entity, across releases.
 */
public final class XxHash64 {
    private static final long PRIME_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME_3 = 0x165667B19E3779F9L;
    private static final long PRIME_4 = 0x85EBCA77C2B2AE63L;
    private static final long PRIME_5 = 0x27D4EB2F165667C5L;
    /** {@code PRIME_1 + PRIME_2}, which overflows as specified. */
    private static final long FIRST_LANE = 0x60EA27EEADC0B5D6L;

    private static final int STRIPE_BYTES = 32;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private XxHash64() {}

    /** Hashes the UTF-8 encoding of {@code text}. */
    public static long hash(String text) {
        return hash(text.getBytes(StandardCharsets.UTF_8));
    }

    public static long hash(byte[] input) {
        int stripesEnd = input.length - input.length % STRIPE_BYTES;
        long start = stripesEnd > 0 ? hashStripes(input, stripesEnd) : PRIME_5;
        return avalanche(hashTail(start + input.length, input, stripesEnd));
    }

    /** The final mixing step of XXH64, which makes every input bit affect every output bit. */
    static long avalanche(long hash) {
        long mixed = (hash ^ (hash >>> 33)) * PRIME_2;
        mixed = (mixed ^ (mixed >>> 29)) * PRIME_3;
        return mixed ^ (mixed >>> 32);
    }

    private static long hashStripes(byte[] input, int end) {
        long first = FIRST_LANE;
        long second = PRIME_2;
        long third = 0;
        long fourth = -PRIME_1;
        for (int offset = 0; offset < end; offset += STRIPE_BYTES) {
            first = round(first, readLong(input, offset));
            second = round(second, readLong(input, offset + 8));
            third = round(third, readLong(input, offset + 16));
            fourth = round(fourth, readLong(input, offset + 24));
        }
        long merged = Long.rotateLeft(first, 1)
                + Long.rotateLeft(second, 7)
                + Long.rotateLeft(third, 12)
                + Long.rotateLeft(fourth, 18);
        merged = merge(merged, first);
        merged = merge(merged, second);
        merged = merge(merged, third);
        return merge(merged, fourth);
    }

    private static long hashTail(long start, byte[] input, int from) {
        long hash = start;
        int offset = from;
        for (; offset + 8 <= input.length; offset += 8) {
            hash = Long.rotateLeft(hash ^ round(0, readLong(input, offset)), 27) * PRIME_1 + PRIME_4;
        }
        if (offset + 4 <= input.length) {
            hash = Long.rotateLeft(hash ^ (readUnsignedInt(input, offset) * PRIME_1), 23) * PRIME_2 + PRIME_3;
            offset += 4;
        }
        for (; offset < input.length; offset++) {
            hash = Long.rotateLeft(hash ^ ((input[offset] & 0xFFL) * PRIME_5), 11) * PRIME_1;
        }
        return hash;
    }

    private static long round(long accumulator, long lane) {
        return Long.rotateLeft(accumulator + lane * PRIME_2, 31) * PRIME_1;
    }

    private static long merge(long hash, long accumulator) {
        return (hash ^ round(0, accumulator)) * PRIME_1 + PRIME_4;
    }

    private static long readLong(byte[] input, int offset) {
        return (long) LONGS.get(input, offset);
    }

    private static long readUnsignedInt(byte[] input, int offset) {
        return Integer.toUnsignedLong((int) INTS.get(input, offset));
    }
}
