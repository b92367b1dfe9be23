package dev.muster.membership.phi;

import java.util.Arrays;

/** A sliding window of heartbeat intervals, in microseconds, with a running mean and variance. Not thread safe. */
final class IntervalWindow {
    private static final int INITIAL_CAPACITY = 16;

    private final int maxSize;
    private int[] samplesMicros;
    private int count;
    private int nextIndex;
    private long sum;
    private double sumOfSquares;

    /** Creates a window for the last {@code maxSize} intervals. Memory is allocated as samples arrive. */
    IntervalWindow(int maxSize) {
        this.maxSize = maxSize;
        this.samplesMicros = new int[Math.min(maxSize, INITIAL_CAPACITY)];
    }

    /** Adds a non-negative interval. Intervals longer than about 35 minutes are capped to fit an {@code int}. */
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

    /** Returns the mean interval. The window must not be empty. */
    double meanMicros() {
        return (double) sum / count;
    }

    /** Returns the standard deviation of the intervals. The window must not be empty. */
    double deviationMicros() {
        double mean = meanMicros();
        return Math.sqrt(Math.max(0, sumOfSquares / count - mean * mean));
    }

    /**
     * Runs once per pass through the window, because above 2^53 the incremental additions and subtractions accumulate
     * rounding errors.
     */
    private void recomputeSumOfSquares() {
        sumOfSquares = 0;
        for (int index = 0; index < count; index++) {
            sumOfSquares += (double) samplesMicros[index] * samplesMicros[index];
        }
    }
}
