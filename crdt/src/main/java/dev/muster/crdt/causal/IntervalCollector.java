package dev.muster.crdt.causal;

import java.util.Arrays;

/** Collects intervals of positive numbers in any order and computes their union in linear time. Not thread safe. */
final class IntervalCollector {
    private static final int RADIX = 1 << Byte.SIZE;

    private long[] firsts = new long[1];
    private long[] lasts = new long[1];
    private int size;
    private boolean isSorted = true;

    void add(long first, long last) {
        boolean isInOrder = size == 0 || first >= firsts[size - 1];
        if (size > 0 && isInOrder && first - 1 <= lasts[size - 1]) {
            lasts[size - 1] = Math.max(lasts[size - 1], last);
            return;
        }
        if (size == firsts.length) {
            firsts = Arrays.copyOf(firsts, size * 2);
            lasts = Arrays.copyOf(lasts, size * 2);
        }
        isSorted &= isInOrder;
        firsts[size] = first;
        lasts[size++] = last;
    }

    /**
     * Returns the union as a flat array: first, last, first, last, and so on. Starts and ends can be sorted separately,
     * because the union does not depend on how they are paired.
     */
    long[] toArray() {
        if (!isSorted) {
            firsts = sort(firsts);
            lasts = sort(lasts);
            isSorted = true;
        }
        long[] runs = new long[2 * size];
        int length = 0;
        for (int index = 0; index < size; index++) {
            if (length == 0 || firsts[index] - 1 > runs[length - 1]) {
                runs[length] = firsts[index];
                length += 2;
            }
            runs[length - 1] = lasts[index];
        }
        return length == runs.length ? runs : Arrays.copyOf(runs, length);
    }

    /** Sorts with a radix sort, or with {@code Arrays.sort} if there are few numbers. */
    private long[] sort(long[] numbers) {
        if (size < RADIX) {
            Arrays.sort(numbers, 0, size);
            return numbers;
        }
        int bits = Long.SIZE
                - Long.numberOfLeadingZeros(
                        Arrays.stream(numbers, 0, size).max().orElseThrow());
        long[] sorted = numbers;
        for (int shift = 0; shift < bits; shift += Byte.SIZE) {
            sorted = sortByDigit(sorted, shift);
        }
        return sorted;
    }

    private long[] sortByDigit(long[] numbers, int shift) {
        int[] offsets = new int[RADIX + 1];
        for (int index = 0; index < size; index++) {
            offsets[digitAt(numbers[index], shift) + 1]++;
        }
        for (int digit = 1; digit < RADIX; digit++) {
            offsets[digit] += offsets[digit - 1];
        }
        long[] sorted = new long[size];
        for (int index = 0; index < size; index++) {
            sorted[offsets[digitAt(numbers[index], shift)]++] = numbers[index];
        }
        return sorted;
    }

    private static int digitAt(long number, int shift) {
        return (int) (number >>> shift) & (RADIX - 1);
    }
}
