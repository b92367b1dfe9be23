package dev.muster.membership.phi;

import java.util.Arrays;

/** The last intervals between heartbeats, in microseconds, with their mean and variance at hand. Not thread safe. */
final class IntervalWindow {
    private static final int INITIAL_CAPACITY = 16;

    private final int maxSize;
    private int[] samplesMicros;
    private int count;
    private int nextIndex;
    private long sum;
    private double sumOfSquares;

    /** Remembers the last {@code maxSize} intervals; takes memory only as they come. */
    IntervalWindow(int maxSize) {
        this.maxSize = maxSize;
        this.samplesMicros = new int[Math.min(maxSize, INITIAL_CAPACITY)];
    }

    /** Takes one interval of 0 or more nanoseconds; what exceeds 35 minutes counts as that. */
    void add(long intervalNanos) {
        if (count == samplesMicros.length && count < maxSize) {
            samplesMicros = Arrays.copyOf(samplesMicros, Math.min(maxSize, 2 * count));
        }
        if (count == maxSize) {
            sum -= samplesMicros[nextIndex];
            sumOfSquares -= (double) samplesMicros[nextIndex] * samplesMicros[nextIndex];
        } else {
            count++;
        }
        int intervalMicros = (int) Math.min(Integer.MAX_VALUE, intervalNanos / 1_000);
        samplesMicros[nextIndex] = intervalMicros;
        sum += intervalMicros;
        sumOfSquares += (double) intervalMicros * intervalMicros;
        nextIndex = (nextIndex + 1) % maxSize;
        if (nextIndex == 0) {
            recomputeSumOfSquares();
        }
    }

    /** The mean in microseconds; something must have been added. */
    double meanMicros() {
        return (double) sum / count;
    }

    /** The standard deviation of the samples in microseconds; something must have been added. */
    double deviationMicros() {
        double mean = meanMicros();
        return Math.sqrt(Math.max(0, sumOfSquares / count - mean * mean));
    }

    /** Once a window, since beyond 2^53 adding and subtracting again leaves rounding errors behind. */
    private void recomputeSumOfSquares() {
        sumOfSquares = 0;
        for (int index = 0; index < count; index++) {
            sumOfSquares += (double) samplesMicros[index] * samplesMicros[index];
        }
    }
}
